package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// quick lets the client under test find that the server answers quickly. From then on
// callers make their requests themselves.
func (x *rig) quick() {
	x.Helper()
	for range 20 { // a busy machine may be slow
		x.unlock(x.take("quick", time.Minute))
	}
}

// TestLeave: a caller who makes the request itself leaves at once all the same, be it
// that the server executes it and says nothing, also with the client's record, that it
// has not got it, or that it says nothing on the new connection that the request needs.
func TestLeave(t *testing.T) {
	noLeaks(t)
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
			x.quick()
			disturb(x, s)
			ctx, cancel := context.WithCancel(t.Context())
			var calls []<-chan error
			for i := range redisstore.LaneCount {
				m := c.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: 24 * time.Hour})
				calls = append(calls, begin(func() error { _, err := m.Lock(ctx); return err }))
			}
			x.until("all under way", func() bool { return x.link.Connections() >= redisstore.LaneCount })
			cancel()
			for _, call := range calls {
				if err := x.result("Lock", call); !errors.Is(err, context.Canceled) {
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
	x.until("both are to be greeted", func() bool { return len(x.link.Requests("hello")) == 2 })
	cancel()
	if err := x.result("TryLock", leaves); !errors.Is(err, context.Canceled) {
		t.Errorf("who leaves: %v, want %v", err, context.Canceled)
	}
	x.link.Let()
	for name, call := range map[string]<-chan error{"first": first, "stays": stays} {
		if err := x.result("TryLock", call); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLeaveAlone: whenever callers leave, nobody else is disturbed who uses the same
// connections, and nothing stays taken.
func TestLeaveAlone(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := s.open()
	over := time.Now().Add(2 * time.Second)
	var calls sync.WaitGroup
	for i := range 3 {
		calls.Go(func() {
			for time.Now().Before(over) {
				ctx, cancel := context.WithTimeout(t.Context(), rand.N(500*time.Microsecond))
				l, err := locks.Mutex(fmt.Sprint("leaves:", i), nil).Lock(ctx)
				cancel()
				if err == nil {
					err = l.Unlock()
				}
				if err != nil && !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("who may leave: %v", err)
				}
			}
		})
		calls.Go(func() {
			for n := 0; time.Now().Before(over); n++ {
				if err := locks.Do(t.Context(), fmt.Sprint("stays:", i), func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
					t.Errorf("who stays, after %d locks: %v", n, err)
				}
			}
		})
	}
	calls.Wait()
	for i := range 3 {
		s.until("free", func() bool { return s.pttl(s.key(fmt.Sprint("leaves:", i))) == -2 })
	}
}

// TestLeaveRedirected: nor does a caller wait for the node of a cluster to which the
// request was sent on.
func TestLeaveRedirected(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, redistest.Spec{})
	s := newSite(t, c.Nodes[0], redisstore.HashLayout)
	s.cluster = true
	f := &field{s, c}
	f.prefix = "{" + f.prefix + "}:"
	locks := f.open("timeout=20s")
	for range 20 { // a busy machine may be slow
		f.unlock(f.lock(locks, "k", long))
	}
	to := f.other(f.prefix)
	c.StartMove(f.prefix, to)
	to.Do("CLIENT", "PAUSE", 15_000, "WRITE")
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	began := time.Now()
	_, err := locks.Mutex("new", long).Lock(ctx)
	if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took > 10*time.Second {
		t.Errorf("Lock: %v after %v, want %v at once", err, took, context.DeadlineExceeded)
	}
	to.Do("CLIENT", "UNPAUSE")
}
