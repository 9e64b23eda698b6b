package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// quick lets the client under test find that the server answers quickly. From then on
// callers make their requests themselves.
func (x *rig) quick() {
	x.Helper()
	for range 20 {
		x.unlock(x.take("quick", time.Minute))
	}
}

// TestLeave: a caller who makes the request itself leaves at once all the same, be it
// that the server executes it and says nothing, also with the client's record, that it
// has not got it, or that it says nothing on the new connection that the request needs.
func TestLeave(t *testing.T) {
	parallelOrLeakCheck(t)
	for name, disturb := range map[string]func(x *rig, s *redisstore.Store){
		"reply":    func(x *rig, _ *redisstore.Store) { x.link.HoldReplies(x.acquire) },
		"request":  func(x *rig, _ *redisstore.Store) { x.link.HoldRequests(x.acquire) },
		"greeting": func(x *rig, _ *redisstore.Store) { x.link.HoldReplies(x.acquire, "hello") },
		"record": func(x *rig, s *redisstore.Store) {
			redisstore.DueRecord(s)
			x.link.HoldReplies(x.acquire)
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newRig(t, setup{})
			// Requests may take longer than the test, which would hide that somebody waits.
			c, s, err := redisstore.OpenStore(t.Context(), x.url(x.link.Addr()), holdfast.Options{Timeout: time.Hour})
			x.must(err)
			x.close()
			x.c = c
			redisstore.PausePresence(s)
			x.quick()
			disturb(x, s)
			ctx, cancel := context.WithCancel(t.Context())
			var calls []<-chan error
			for i := range redisstore.LaneCount {
				m := c.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: 24 * time.Hour})
				calls = append(calls, begin(func() error { _, err := m.Lock(ctx); return err }))
			}
			testutil.Eventually(x, "all under way", func() bool { return x.link.Connections() >= redisstore.LaneCount })
			cancel()
			for _, call := range calls {
				if err := testutil.Receive(x, "Lock", call); !errors.Is(err, context.Canceled) {
					t.Errorf("Lock: %v, want %v", err, context.Canceled)
				}
			}
		})
	}
}

// TestLeaveGreeting: who leaves while the server is to greet his new connection does not
// cut that of somebody else, which it is to greet as well.
func TestLeaveGreeting(t *testing.T) {
	t.Parallel()
	x := newRig(t, setup{timeout: limit})
	x.quick()
	x.link.Record()
	x.link.HoldReplies("hello", x.key("first"))
	try := func(ctx context.Context, name string) <-chan error {
		return begin(func() error { _, err := x.c.Mutex(name, long).TryLock(ctx); return err })
	}
	first := try(t.Context(), "first") // over the connection that there is
	x.link.WaitRequest(t, x.key("first"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	leaves, stays := try(ctx, "leaves"), try(t.Context(), "stays")
	testutil.Eventually(x, "both are to be greeted", func() bool { return len(x.link.Requests("hello")) == 2 })
	cancel()
	if err := testutil.Receive(x, "TryLock", leaves); !errors.Is(err, context.Canceled) {
		t.Errorf("who leaves: %v, want %v", err, context.Canceled)
	}
	x.link.Let()
	for name, call := range map[string]<-chan error{"first": first, "stays": stays} {
		if err := testutil.Receive(x, "TryLock", call); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
