package locks

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// withHeldLock runs test while the owner "holder" has the lock.
func withHeldLock(t *testing.T, test func(*testing.T, *oneLock, *Store)) {
	synctest.Test(t, func(t *testing.T) {
		l := newOneLock(t)
		s := l.open()
		l.lock(s, "holder")
		test(t, l, s)
	})
}

func (l *oneLock) open() *Store {
	s := New(l, driver.Profile{})
	l.t.Cleanup(func() { s.Close(context.Background()) })
	return s
}

func fair(owner any) driver.Request {
	return driver.Request{Name: "a", Kind: driver.Mutex, Owner: fmt.Sprint(owner), TTL: time.Hour, Fair: true, Queue: true}
}

// lock returns the number of calls of Try.
func (l *oneLock) lock(s *Store, owner any) (tries int) {
	for {
		_, err := s.Try(l.t.Context(), fair(owner))
		busy, ok := errors.AsType[*driver.Busy](err)
		if tries++; !ok || s.Wait(l.t.Context(), fair(owner), busy) != nil {
			return tries
		}
	}
}

func (l *oneLock) unlock(s *Store, owner any) {
	if _, err := s.Release(l.t.Context(), driver.Hold{Name: "a", Owner: fmt.Sprint(owner)}); err != nil {
		l.t.Error(err)
	}
}

func (l *oneLock) fail(statement string) { l.do("test", func() { l.failing = statement }) }

func (l *oneLock) wantTickets(want int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tickets) != want {
		l.t.Errorf("there are %d tickets, want %d", len(l.tickets), want)
	}
}

func (l *oneLock) wantWaiting(want int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := len(slices.Collect(l.waiting)); got != want {
		l.t.Errorf("%d tickets wait, want %d", got, want)
	}
}

func (l *oneLock) wantAtMost(statement string, limit int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.calls[statement]; n > limit {
		l.t.Errorf("%d calls of %s, want at most %d", n, statement, limit)
	}
}

func TestFairCostPerGrant(t *testing.T) {
	const n = 64
	withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
		granted := make(chan int, n)
		var wg sync.WaitGroup
		for i := range n {
			s := l.open()
			wg.Go(func() {
				if tries := l.lock(s, i); tries > 3 {
					t.Errorf("waiter %d tried %d times, want at most 3", i, tries)
				}
				granted <- i
				time.Sleep(10 * time.Millisecond)
				l.unlock(s, i)
				if stored, _ := s.line.Forget(driver.Hold{Name: "a", Owner: fmt.Sprint(i), Token: 1}); stored {
					t.Error("the client still has its ticket")
				}
			})
			time.Sleep(time.Millisecond)
		}
		began := time.Now()
		l.unlock(holder, "holder")
		for want := range n {
			if got := <-granted; got != want {
				t.Errorf("waiter %d got turn %d", got, want)
			}
		}
		wg.Wait()
		if d := time.Since(began) / n; d > 20*time.Millisecond {
			t.Errorf("a turn of 10ms took %v", d)
		}
		l.wantAtMost("enqueue", 2*n)
		l.wantAtMost("acquire", 2*n+1)
		l.wantTickets(0)
	})
}

// Each caller sends its first request after that of the one before it, as in the engine.
func TestThousandFairCallersOfOneClientShareTheirStatements(t *testing.T) {
	const n = 1000
	withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
		s, before := l.open(), runtime.NumGoroutine()
		turns := make(chan int, n)
		for i := range n {
			t.Cleanup(s.Watch(fair(i), refused(t, s, fair(i)), sync.OnceFunc(func() { turns <- i })))
		}
		l.wantAtMost("tickets counted", 10)
		l.edit(func() { clear(l.calls) })
		time.Sleep(10 * time.Second)
		for statement, limit := range map[string]int{"acquire": 0, "refresh": 22, "place": 110, "tickets counted": 0} {
			l.wantAtMost(statement, limit)
		}
		if added := runtime.NumGoroutine() - before; added > 10 {
			t.Errorf("the waiters use %d goroutines", added)
		}
		l.wantWaiting(n)

		l.edit(func() { clear(l.calls) })
		l.unlock(holder, "holder")
		for want := range n {
			if got := <-turns; got != want {
				t.Fatalf("waiter %d got turn %d", got, want)
			}
			if tries := l.lock(s, want); tries != 1 {
				t.Fatalf("waiter %d needed %d tries", want, tries)
			}
			l.unlock(s, want)
		}
		l.wantAtMost("place", 2*n)
		l.wantAtMost("tickets counted", n)
	})
}

func TestShortTTLsCostNoMoreRefreshes(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		for i := range 32 {
			r := fair(i)
			r.TTL = time.Duration(i+1) * 50 * time.Millisecond
			_, err := s.Try(t.Context(), r)
			s.Watch(r, err.(*driver.Busy), func() {})
		}
		time.Sleep(10 * time.Second)
		l.wantAtMost("refresh", 10)
		l.wantWaiting(32)
	})
}

func TestDeadWaitersExpireTogether(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		for i := range 10 {
			dead := l.open()
			dead.Try(t.Context(), fair(i))
			dead.Close(t.Context())
		}
		died := time.Now()
		l.unlock(s, "holder")
		l.lock(s, "next")
		if d := time.Since(died); d < 3*time.Second || d > 4101*time.Millisecond {
			t.Errorf("the lock was granted after %v, want 4s and at most one poll", d)
		}
	})
}

func TestDeletedTicketIsReplaced(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		go l.lock(s, "waiter")
		time.Sleep(time.Second)
		l.edit(func() { l.tickets = nil })
		time.Sleep(2 * time.Second)
		l.wantTickets(1)
	})
}

func TestLateTicketIsDeleted(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		l.fail("enqueue")
		if _, err := s.Try(t.Context(), fair("late")); !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("Try returned %v, want ErrUnknown", err)
		}
		duplicate := slices.Clone(l.tickets)
		for range 2 {
			l.unlock(s, "late")
			l.wantTickets(0)
			l.edit(func() { l.tickets = slices.Clone(duplicate) })
		}
	})
}

func TestFailureEndsRefreshes(t *testing.T) {
	const maxTicketTTL = 4 * time.Second
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		s.Watch(fair("first"), refused(t, s, fair("first")), func() {})
		l.fail("enqueue")
		if _, err := s.Try(t.Context(), fair("second")); !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("a Try that left a ticket returned %v, want ErrUnknown", err)
		}
		l.fail("release")
		s.Release(t.Context(), driver.Hold{Name: "a", Owner: "first"})
		time.Sleep(maxTicketTTL + time.Millisecond)
		l.wantWaiting(0)
	})
}

func TestBlockLimit(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		l.unlock(s, "holder")
		g, err := s.Try(t.Context(), driver.Request{Name: "a", Kind: driver.Mutex, TTL: time.Hour, Block: driver.MaxBlock})
		if g.First != 2 || g.Last != 65 {
			t.Errorf("Try returned %+v, %v, want the tokens 2 to 65", g, err)
		}
	})
}

func TestWaiterOnAVerySlowLinkGetsItsTicketWithoutATimeout(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, _ *Store) {
		s := New(&link{oneLock: l, fleet: new(fleet), trip: 900 * time.Millisecond}, driver.Profile{})
		defer s.Close(t.Context())
		r := fair("slow")
		r.Fair = false
		for position := range 2 {
			r.NotAfter = time.Now().Add(3 * time.Second)
			if b := refused(t, s, r); b.Position != position || time.Now().After(r.NotAfter) {
				t.Errorf("the reply has the position %d, with %v left", b.Position, time.Until(r.NotAfter))
			}
		}
	})
}

func TestFairCallOnAFreeLockReadsNoPlace(t *testing.T) {
	withHeldLock(t, func(_ *testing.T, l *oneLock, _ *Store) {
		l.wantAtMost("place", 0)
		l.wantTickets(0)
	})
}

// A request that may queue stands behind that ticket, so the first attempts of a Multi must too.
func TestRequestWithoutQueuePassesNoTicketOfItsOwnClient(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
		s := l.open()
		refused(t, s, fair("waiter"))
		l.unlock(holder, "holder")
		refused(t, s, driver.Request{Name: "a", Kind: driver.Mutex, Owner: "later", TTL: time.Hour})
	})
}
