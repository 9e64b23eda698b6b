package integration

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func TestWaiterNoticesLostData(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lose     func(*redistest.Server)
		vanished bool
	}{
		"flushed":  {func(s *redistest.Server) { s.Do("FLUSHDB") }, true},
		"restored": {func(s *redistest.Server) { s.Do("FLUSHDB"); s.Do("SET", "{k}:hf:token", 7) }, true},
		"released": {func(s *redistest.Server) { s.Do("DEL", "k", "{k}:hf:queue") }, false},
	} {
		server := redistest.Start(t, redistest.Spec{})
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: testutil.Timeout})
		defer rdb.Close()
		s, err := redisstore.NewStore(rdb, nil)
		servertest.Check(t, err)
		defer s.Close(t.Context())
		const client = "00000000-0000-4000-8000-000000000000:"
		_, err = s.Try(t.Context(), driver.Request{Name: "k", Kind: driver.Mutex, Owner: client + "10000000001", TTL: time.Hour})
		servertest.Check(t, err)
		r := driver.Request{Name: "k", Kind: driver.Mutex, Owner: client + "10000000002", TTL: time.Minute, Queue: true}
		_, err = s.Try(t.Context(), r)
		r.After, _ = errors.AsType[*driver.Busy](err)
		c.lose(server)
		_, err = s.Try(t.Context(), r)
		if b, _ := errors.AsType[*driver.Busy](err); c.vanished && (b == nil || !b.Vanished || b.Left < time.Hour) || !c.vanished && err != nil {
			t.Errorf("%s: Try returned %#v", name, err)
		}
	}
}
