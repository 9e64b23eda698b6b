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
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

func TestFastWritersDoNotCostSlowHolderItsLease(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		lease := lock(t, s.Link(100*ms).Client(t), &holdfast.MutexOptions{TTL: 6 * time.Second})
		store := s.Link(20 * ms).Store(t)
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
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		r := request(time.Hour)
		r.Kind = driver.Read
		_, err := s.Link(0).Store(t).Try(t.Context(), r)
		must(t, err)
		time.Sleep(30 * time.Minute)
		rw := s.Link(0).Client(t).RWMutex("x", &holdfast.RWMutexOptions{TTL: 3 * time.Second}) // a call has less time than a pause
		takes(t, 0, 8*time.Second+4*state.Gap, func() {
			for range 200 {
				must(t, rw.TryRDo(t.Context(), nothing))
			}
		})
	})
}

func TestCallsForOtherNamesDoNotCostHolderItsLease(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l := s.Link(40 * ms)
		l.Pool = make(chan struct{}, 4)
		c := l.Client(t)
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
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		pool := make(chan struct{}, 1)
		var wg sync.WaitGroup
		for range 40 {
			l := s.Link(20 * ms)
			l.Pool = pool
			m := l.Client(t).Mutex("x", &holdfast.MutexOptions{TTL: 6 * time.Second})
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
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l, rival := s.Link(20*ms), s.Link(0).Store(t)
		try := func(f kvmem.Fault) error {
			l.Fault.Store(&f)
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			r := request(time.Minute)
			r.Queue = true
			_, err := l.Store(t).Try(ctx, r)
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

func TestRacesThatOutlastRequestsDoNotUseUpPatience(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		l, rival := s.Link(20*ms), s.Link(0).Store(t)
		m := l.Client(t).Mutex("x", &holdfast.MutexOptions{TTL: 6 * time.Second})
		do := func() error { return m.Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil }) }
		must(t, do())
		for _, contended := range []bool{true, false} {
			end := time.Now().Add(20 * time.Second)
			slowConflict := kvmem.Fault(func(ctx context.Context, put func() error) error {
				if time.Now().After(end) {
					return put()
				}
				if contended {
					_, err := rival.Release(t.Context(), acquire(t, rival, time.Minute))
					must(t, err)
				}
				select {
				case <-time.After(1100 * ms):
					return kvstore.ErrConflict
				case <-ctx.Done():
					return ctx.Err()
				}
			})
			l.Fault.Store(&slowConflict)
			if err := do(); contended && err != nil || !contended && !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("with a rival: %v; Do returned %v", contended, err)
			}
		}
	})
}

func TestEveryContenderGetsItsShare(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		grants := make([]int, testutil.Rounds(t, 4, 32))
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(len(grants))*3*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		for i := range grants {
			m := s.Link(time.Duration(2+i%4*20)*ms).Client(t).Mutex("x", nil)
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
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		holder := lock(t, s.Link(0).Client(t), nil)
		l := s.Link(60 * ms)
		var writes atomic.Int32
		unlucky := kvmem.Fault(func(_ context.Context, put func() error) error {
			if writes.Add(1) <= 15 {
				return kvstore.ErrConflict
			}
			return put()
		})
		l.Fault.Store(&unlucky)
		go l.Client(t).Do(t.Context(), "x", nothing)
		time.Sleep(6 * time.Second)
		if ts, err := s.Link(0).Store(t).Tickets(t.Context(), "x"); len(ts) != 1 {
			t.Errorf("after %d writes, Tickets returned %v, %v; want one", writes.Load(), ts, err)
		}
		must(t, holder.Unlock())
	})
}

func TestTightLoopLetsSlowerClientIn(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		m := s.Link(10*ms).Client(t).Mutex("x", nil)
		go func() {
			for m.Do(t.Context(), nothing) == nil {
			}
		}()
		lock(t, s.Link(30*ms).Client(t), nil)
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
			onServers(t, func(t *testing.T, s *kvmem.Server) {
				dead := s.Link(0).Store(t)
				h := acquire(t, dead, time.Hour)
				for range state.MaxLoose + 1 {
					r := request(c.ttl)
					r.Queue, r.Fair = true, c.fair
					_, _ = dead.Try(t.Context(), r)
				}
				_, err := dead.Release(t.Context(), h)
				must(t, err)
				if !free(t, s.Link(0)) {
					t.Error("a ticket kept TryLock out")
				}
				takes(t, time.Second, c.most, func() { lock(t, s.Link(0).Client(t), nil) })
			})
		})
	}
}

func TestFullQueueRefusesOnlyFairMutex(t *testing.T) {
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		holder := lock(t, s.Link(ms).Client(t), nil)
		l := s.Link(10 * ms)
		c := l.Client(t)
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
		l.Requests()
		time.Sleep(12 * time.Second)
		if n := l.Requests(); n > 20 {
			t.Errorf("one client's waiters sent %d requests", n)
		}
		other := s.Link(ms).Client(t)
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
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		store, r := s.Link(0).Store(t), request(time.Hour)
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

func TestErrorCallsNoWaiterAHolder(t *testing.T) {
	on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
		dead, r := s.Link(0).Store(t), request(time.Hour)
		h := acquire(t, dead, time.Hour)
		r.Queue, r.Fair = true, true
		_, _ = dead.Try(t.Context(), r)
		_, _ = dead.Release(t.Context(), h)
		_, err := s.Link(0).Client(t).RWMutex("x", nil).TryLock(t.Context())
		if want := `lock "x": reserved for an earlier waiter`; !errors.Is(err, holdfast.ErrHeld) || err.Error() != want {
			t.Errorf("TryLock returned %v, want %s", err, want)
		}
	})
}
