package redisstore

import (
	"context"
	"net"
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestNobodyListens: a server that cannot be reached is left in peace when nobody waits
// any more.
func TestNobodyListens(t *testing.T) {
	t.Parallel()
	left := make(chan struct{})
	rdb := redis.NewClient(&redis.Options{
		MaxRetries: -1, DialerRetries: 1,
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			<-left
			return nil, &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
		},
	})
	defer rdb.Close()
	s, err := NewStore(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	s.nodes.only.clock.learn(1) // it could be reached before
	if err := s.Wait(t.Context(), driver.Request{Name: "k"}, &driver.Busy{Kind: driver.Mutex, Left: time.Second}); err != nil {
		t.Error(err)
	}
	close(left)
	testutil.Eventually(t, "left in peace", func() bool {
		s.hub.mu.Lock()
		defer s.hub.mu.Unlock()
		return len(s.hub.topics) == 0 && len(s.hub.ears) == 0
	})
}
