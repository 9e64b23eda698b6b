package kvstore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

func TestFastWritersDoNotCostSlowHolderItsLease(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		lease := lock(t, s.link(100*ms).client(t), &holdfast.MutexOptions{TTL: 6 * time.Second})
		store := s.link(20 * ms).store(t)
		for start := time.Now(); time.Since(start) < 15*time.Second; {
			r := request(time.Minute)
			r.Queue, r.Fair = true, true
			_, _ = store.Try(t.Context(), r)
			_, _ = store.Release(t.Context(), driver.Hold{Name: "x", Owner: r.Owner})
		}
		must(t, lease.Check())
	})
}

func TestDeadReaderCausesFewPausesAndNoRefusal(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		r := request(time.Hour)
		r.Kind = driver.Read
		_, err := s.link(0).store(t).Try(t.Context(), r)
		must(t, err)
		time.Sleep(30 * time.Minute)
		rw := s.link(0).client(t).RWMutex("x", &holdfast.RWMutexOptions{TTL: 3 * time.Second}) // a call has less time than a pause
		takes(t, 0, 8*time.Second, func() {
			for range 200 {
				must(t, rw.TryRDo(t.Context(), nothing))
			}
		})
	})
}

func TestCallsForOtherNamesDoNotCostHolderItsLease(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		l := s.link(40 * ms)
		l.pool = make(chan struct{}, 4)
		c := l.client(t)
		lease := lock(t, c, &holdfast.MutexOptions{TTL: 3 * time.Second})
		for i := range 400 {
			go c.Do(t.Context(), fmt.Sprint(i), nothing)
		}
		time.Sleep(20 * time.Second)
		must(t, lease.Check())
	})
}

// The server handles 50 requests a second, so a crowd that does not back off gets only timeouts.
func TestCrowdOnSlowServerFinishes(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		pool := make(chan struct{}, 1)
		var wg sync.WaitGroup
		for range 40 {
			l := s.link(20 * ms)
			l.pool = pool
			m := l.client(t).Mutex("x", &holdfast.MutexOptions{TTL: 6 * time.Second})
			wg.Go(func() {
				if err := m.Do(t.Context(), func(context.Context, *holdfast.Lease) error { time.Sleep(time.Second); return nil }); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
	})
}

// A waiter keeps waiting, but a server that refuses every write is not taken for a busy lock.
func TestLostRacesForAFreeLockAreNoFailure(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		l, rival := s.link(20*ms), s.link(0).store(t)
		try := func(f fault) error {
			l.fault.Store(&f)
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			r := request(time.Minute)
			r.Queue = true
			_, err := l.store(t).Try(ctx, r)
			return err
		}
		err := try(func(ctx context.Context, put func() error) error {
			_, err := rival.Release(ctx, acquire(t, rival, time.Minute))
			must(t, err)
			return put()
		})
		if !errors.As(err, new(*driver.Busy)) {
			t.Errorf("Try against a faster client returned %v, want Busy", err)
		}
		if err := try(func(context.Context, func() error) error { return kvstore.ErrConflict }); !errors.Is(err, driver.ErrTemporary) {
			t.Errorf("Try without a rival returned %v, want ErrTemporary", err)
		}
	})
}

func TestEveryContenderGetsItsShare(t *testing.T) {
	onServers(t, func(t *testing.T, s *server) {
		grants := make([]int, testutil.Rounds(t, 4, 32))
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(len(grants))*3*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		for i := range grants {
			m := s.link(time.Duration(2+i%4*20)*ms).client(t).Mutex("x", nil)
			wg.Go(func() {
				for m.Do(ctx, func(context.Context, *holdfast.Lease) error { time.Sleep(300 * ms); return nil }) == nil {
					grants[i]++
				}
			})
		}
		wg.Wait()
		if slices.Min(grants) < 4 {
			t.Errorf("the grants of each client are %v", grants)
		}
	})
}

func TestConflictsDoNotKeepWaiterFromShortQueue(t *testing.T) {
	onServers(t, func(t *testing.T, s *server) {
		holder := lock(t, s.link(0).client(t), nil)
		l := s.link(60 * ms)
		var writes atomic.Int32
		unlucky := fault(func(_ context.Context, put func() error) error {
			if writes.Add(1) <= 15 {
				return kvstore.ErrConflict
			}
			return put()
		})
		l.fault.Store(&unlucky)
		go l.client(t).Do(t.Context(), "x", nothing)
		time.Sleep(6 * time.Second)
		if ts, err := s.link(0).store(t).Tickets(t.Context(), "x"); len(ts) != 1 {
			t.Errorf("after %d writes, Tickets returned %v, %v; want one", writes.Load(), ts, err)
		}
		must(t, holder.Unlock())
	})
}

func TestTightLoopLetsSlowerClientIn(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		m := s.link(10*ms).client(t).Mutex("x", nil)
		go func() {
			for m.Do(t.Context(), nothing) == nil {
			}
		}()
		lock(t, s.link(30*ms).client(t), nil)
	})
}

func TestDeadWaitersDelayOthersWithinBounds(t *testing.T) {
	for name, c := range map[string]struct {
		fair      bool
		ttl, most time.Duration
	}{
		"plain":     {false, time.Hour, 2 * time.Second},
		"fair":      {true, 5 * time.Second, 7 * time.Second},
		"fair long": {true, time.Hour, 32 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onServers(t, func(t *testing.T, s *server) {
				dead := s.link(0).store(t)
				h := acquire(t, dead, time.Hour)
				for range state.MaxLoose + 1 {
					r := request(c.ttl)
					r.Queue, r.Fair = true, c.fair
					_, _ = dead.Try(t.Context(), r)
				}
				_, err := dead.Release(t.Context(), h)
				must(t, err)
				if !free(t, s.link(0)) {
					t.Error("a ticket kept TryLock out")
				}
				takes(t, time.Second, c.most, func() { lock(t, s.link(0).client(t), nil) })
			})
		})
	}
}

func TestFullQueueRefusesOnlyFairMutex(t *testing.T) {
	on(t, exact, func(t *testing.T, s *server) {
		holder := lock(t, s.link(ms).client(t), nil)
		l := s.link(10 * ms)
		c := l.client(t)
		var inside, most atomic.Int32
		var wg sync.WaitGroup
		for range state.MaxTickets + 20 {
			wg.Go(func() {
				if err := c.RWMutex("x", nil).RDo(t.Context(), func(context.Context, *holdfast.Lease) error {
					if n := inside.Add(1); n >= state.MaxHolders {
						most.Store(max(n, most.Load()))
					}
					time.Sleep(5 * time.Second)
					inside.Add(-1)
					return nil
				}); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(time.Second)
		l.requests()
		time.Sleep(12 * time.Second)
		if n := l.requests(); n > 20 {
			t.Errorf("one client's waiters sent %d requests", n)
		}
		other := s.link(ms).client(t)
		_, err := other.Mutex("x", &holdfast.MutexOptions{Fair: true, Wait: time.Second}).Lock(t.Context())
		if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "128 waiters") {
			t.Errorf("a fair call returned %v", err)
		}
		time.AfterFunc(time.Second, func() { _ = holder.Unlock() })
		must(t, lock(t, other, nil).Unlock())
		if wg.Wait(); most.Load() != state.MaxHolders {
			t.Errorf("%d readers held the lock at once", most.Load())
		}
	})
}

func TestWaiterKeepsItsTimeWhenItsTicketIsDropped(t *testing.T) {
	on(t, exact, func(t *testing.T, s *server) {
		store, r := s.link(0).store(t), request(time.Hour)
		acquire(t, store, time.Hour)
		r.Queue = true
		began := time.Now()
		defer store.BeginWait(r.Name, r.Owner)()
		for range 2 {
			_, _ = store.Try(t.Context(), r)
			if ts, err := store.Tickets(t.Context(), r.Name); len(ts) != 1 || ts[0].Since.Sub(began).Abs() > time.Second {
				t.Errorf("Tickets returned %+v, %v; want one since %v", ts, err, began)
			}
			time.Sleep(time.Minute)
		}
	})
}
