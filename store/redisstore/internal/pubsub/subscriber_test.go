package pubsub

import (
	"context"
	"net"
	"os"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// The subscriber stops dialing an unreachable server after its last user has left.
func TestStopsReconnectingWithoutUsers(t *testing.T) {
	t.Parallel()
	dialing, left := make(chan struct{}), make(chan struct{})
	signalDial := sync.OnceFunc(func() { close(dialing) })
	rdb := redis.NewClient(&redis.Options{
		MaxRetries: -1, DialerRetries: 1,
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			signalDial()
			<-left
			return nil, &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
		},
	})
	defer rdb.Close()
	tasks := task.NewGroup()
	s := New(transport.New(rdb, tasks, transport.Config{}), tasks, func(error) {})
	defer s.Close()
	defer tasks.Stop()
	topic, _ := s.Join("channel", Global)
	testutil.Receive(t, "the first dial", dialing)
	s.Leave(topic)
	close(left)
	testutil.Eventually(t, "the topic and the connection are removed", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.topics) == 0 && len(s.conns) == 0
	})
}
