package redisstore_test

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A process slept, and its server has reset the connection that listens: reading had no
// answer for long, writing fails. go-redis then connects again and names all channels at
// once, of which one is refused. The waiter is woken all the same.
func TestListenerSlept(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{ACL: []string{
		"app on nopass ~* &redisson_lock__channel:* +@all",
	}}), redisstore.HashLayout)
	var listens atomic.Pointer[sleeper] // the latest that does
	rdb := redis.NewClient(&redis.Options{
		Addr: s.Addr(), Username: "app", Password: "x",
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return &sleeper{Conn: conn, listens: &listens}, err
		},
	})
	defer rdb.Close()
	refused := make(chan error, 10)
	c, err := redisstore.New(rdb, &redisstore.Options{Prefix: s.prefix, Client: holdfast.Options{
		Observer: func(_ context.Context, e holdfast.Event) {
			if e.Kind == holdfast.SubscriptionDown {
				refused <- e.Err
			}
		},
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ended())
	l := s.lock(s.open(), "k", long)
	defer s.lock(c, "other", long).Unlock() // of which the client wants to hear if it is taken away
	<-refused
	next := begin(func() error {
		return c.Do(t.Context(), "k", func(context.Context, *holdfast.Lease) error { return nil })
	})
	s.subscribed(s.channel("k"))
	before := listens.Load()
	before.slept.Store(true)
	_ = before.Conn.SetReadDeadline(time.Unix(1, 0))
	testutil.Eventually(s, "listening again", func() bool { return listens.Load() != before })
	s.unlock(l)
	select {
	case err := <-next:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(limit):
		t.Errorf("not woken within %v", limit)
	}
}

// sleeper is a connection that may turn out to be dead.
type sleeper struct {
	net.Conn
	slept   atomic.Bool
	listens *atomic.Pointer[sleeper]
}

func (c *sleeper) Write(b []byte) (int, error) {
	if c.slept.Load() {
		return 0, syscall.ECONNRESET
	}
	if bytes.Contains(b, []byte("\r\nsubscribe\r\n")) {
		c.listens.Store(c)
	}
	return c.Conn.Write(b)
}
