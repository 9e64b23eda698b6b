package redisstore_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// What makes a distributed lock reliable, one test for each property.

// TestExclusive: at most one client has the lock. That it holds among processes
// is in TestCounter.
func TestExclusive(t *testing.T) {
	everywhere(t, func(s *site) {
		const clients, goroutines, times = 3, 3, 10
		unguarded := 0 // but for the lock; the race detector watches too
		var all sync.WaitGroup
		for range clients {
			locks := s.open()
			for range goroutines {
				all.Go(func() {
					for range times {
						err := locks.Do(within(s), "name", func(context.Context, *holdfast.Lease) error {
							was := unguarded
							time.Sleep(time.Millisecond)
							unguarded = was + 1
							return nil
						})
						if err != nil {
							s.Error(err)
						}
					}
				})
			}
		}
		all.Wait()
		if want := clients * goroutines * times; unguarded != want {
			s.Errorf("%d of %d updates were lost", want-unguarded, want)
		}
	})
}

// TestNoDeadlock: a lock whose holder dies becomes free. TestKilledHolder says
// when.
func TestNoDeadlock(t *testing.T) {
	everywhere(t, func(s *site) {
		next := s.open()
		p := s.process(limit)
		if _, err := next.Mutex("held", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
			s.Fatalf("a held lock: %v, want %v", err, holdfast.ErrHeld)
		}
		p.kill()
		if left := s.pttl(s.key("held")); left <= 0 || left > limit.Milliseconds() {
			s.Errorf("the dead holder has %d ms left, of %v", left, limit)
		}
		s.Do("PEXPIRE", s.key("held"), 1) // which lets that time pass
		s.unlock(s.lock(next, "held", nil))
	})
}

// TestFaultTolerant: a holder keeps its lock, and goes on renewing it, although
// the server restarts and all connections break.
func TestFaultTolerant(t *testing.T) {
	onEachLayout(t, redistest.Spec{AOF: true}, func(s *site) {
		link := redistest.NewLink(s, s.Addr())
		holder, other := s.openAt(link.Addr()), s.open()
		lease := s.lock(holder, "name", &holdfast.MutexOptions{TTL: 6 * time.Second})
		for what, fault := range map[string]func(){"restart": s.Restart, "cut": link.Reset} {
			fault()
			for range 2 {
				due := lease.Deadline()
				s.until("renewed again and again after a "+what, func() bool { return lease.Deadline().After(due) })
			}
			if err := lease.Check(); err != nil {
				s.Fatalf("after a %s: %v", what, err)
			}
			if _, err := other.Mutex("name", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
				s.Fatalf("after a %s another client was told %v, want %v", what, err, holdfast.ErrHeld)
			}
		}
		s.unlock(lease)
		s.unlock(s.lock(other, "name", nil))
	})
}

// TestOnlyTheOwnerReleases: an Unlock of a lease that has ended leaves the next
// holder alone.
func TestOnlyTheOwnerReleases(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b := s.open(), s.open()
		var late *holdfast.Lease
		s.until("held for a moment", func() (done bool) { // a request may take a third of it, which is little on a busy machine
			var err error
			late, err = a.Mutex("name", &holdfast.MutexOptions{TTL: 200 * time.Millisecond, NoRenew: true}).Lock(s.Context())
			if err != nil && !errors.Is(err, holdfast.ErrUnavailable) {
				s.Fatal(err)
			}
			return err == nil
		})
		next := s.lock(b, "name", nil)
		if err := late.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			s.Errorf("the late Unlock: %v, want %v", err, holdfast.ErrLost)
		}
		if err := a.Close(within(s)); err != nil { // gives back what it may still have
			s.Error(err)
		}
		if _, err := s.open().Mutex("name", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
			s.Errorf("after the late Unlock: %v, want %v", err, holdfast.ErrHeld)
		}
		s.unlock(next)
		if err := next.Unlock(); !errors.Is(err, holdfast.ErrNotHeld) {
			s.Errorf("a second Unlock: %v, want %v", err, holdfast.ErrNotHeld)
		}
	})
}

// TestDoesNotLapseWhileWorking: a lock is kept for several TTLs by nothing but
// its renewal, while others try for it all the time.
func TestDoesNotLapseWhileWorking(t *testing.T) {
	everywhere(t, func(s *site) {
		const ttl = 4 * time.Second
		holder, other := s.open(), s.open()
		lease := s.lock(holder, "name", &holdfast.MutexOptions{TTL: ttl})
		for end := time.Now().Add(5 * ttl / 2); time.Now().Before(end); time.Sleep(time.Millisecond) {
			if _, err := other.Mutex("name", nil).TryLock(s.Context()); !errors.Is(err, holdfast.ErrHeld) {
				s.Fatalf("another client was told %v, want %v", err, holdfast.ErrHeld)
			}
		}
		if err := lease.Check(); err != nil {
			s.Error(err)
		}
		s.unlock(lease)
		s.unlock(s.lock(other, "name", nil))
	})
}
