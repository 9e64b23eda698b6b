package redisstore_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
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

// TestOnlyTheOwnerReleases: an Unlock of a lease that has ended leaves the next
// holder alone.
func TestOnlyTheOwnerReleases(t *testing.T) {
	everywhere(t, func(s *site) {
		a, b := s.open(), s.open()
		late := s.lock(a, "name", long)
		s.Do("PEXPIRE", s.key("name"), 0)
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
