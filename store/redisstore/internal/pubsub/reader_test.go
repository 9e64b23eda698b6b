package pubsub

import (
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A client may subscribe again before the server has confirmed the end of its last subscription.
func TestLateUnsubscribeIsNoSlotMove(t *testing.T) {
	rdb, tasks := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr()}), task.NewGroup()
	defer rdb.Close()
	defer tasks.Stop()
	s := New(transport.New(rdb, tasks, transport.Config{}), tasks, func(error) {})
	c := &conn{sub: s}
	s.topics["k"] = &Topic{channel: "k", mode: Sharded, users: 1, conn: c}
	for i, step := range []struct {
		reply string
		want  bool
	}{{"sunsubscribe", true}, {"ssubscribe", true}, {"sunsubscribe", false}} {
		c.dispatch(&redis.Subscription{Kind: step.reply, Channel: "k"})
		if got, _ := s.MayBeSubscribed("k"); got != step.want {
			t.Fatalf("after reply %d: subscribed = %t, want %t", i, got, step.want)
		}
	}
}
