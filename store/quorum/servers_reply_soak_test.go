//go:build soak

package quorum_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestServersContest: five clients ask at the same moment, again and again. Soon
// one of them gets the name, never two, and nothing is left of the others' votes.
func TestServersContest(t *testing.T) {
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, n, time.Hour, redistest.Spec{})
			var clients []*holdfast.Client
			for range 5 {
				clients = append(clients, f.client(machine{}))
			}
			const most = 20
			for round := range 200 {
				tries := 1
				for f.contest(clients, "n") == 0 {
					if tries++; tries > most {
						t.Fatalf("round %d: nobody got the name in %d tries", round, most)
					}
				}
			}
			f.nowhere("n")
		})
	}
}

// contest lets all clients ask once at the same moment, and returns how many got
// the name.
func (f *fleet) contest(clients []*holdfast.Client, name string) int {
	f.Helper()
	leases := make([]*holdfast.Lease, len(clients))
	start := make(chan struct{})
	var all sync.WaitGroup
	for i, c := range clients {
		all.Go(func() {
			<-start
			leases[i], _ = f.tries(c, name, nil)
		})
	}
	close(start)
	all.Wait()
	won := 0
	for _, l := range leases {
		if l != nil {
			won++
			f.unlock(l)
		}
	}
	if won > 1 {
		f.Fatalf("%d clients got the name at once", won)
	}
	return won
}

// TestServersLostReplies: two of three servers do what they are asked, and their
// answers are lost.
func TestServersLostReplies(t *testing.T) {
	terms := &holdfast.MutexOptions{TTL: time.Minute, NoRenew: true}
	start := func(t *testing.T) (f *fleet, c, other *holdfast.Client, lose, heal func()) {
		t.Parallel()
		f = newFleet(t, 3, time.Hour, redistest.Spec{})
		links := f.links()
		c, other = f.client(machine{links: links, timeout: 2 * time.Second}), f.client(machine{})
		f.unlock(f.lock(c, "first", terms))
		lose = func() { links[0].DropReplies(); links[2].DropReplies() }
		heal = func() { links[0].Heal(); links[2].Heal() }
		return f, c, other, lose, heal
	}

	t.Run("to an acquire, nothing stays taken", func(t *testing.T) {
		f, c, other, lose, heal := start(t)
		lose()
		if _, err := c.Mutex("n", &holdfast.MutexOptions{TTL: time.Hour}).TryLock(t.Context()); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		heal()
		f.unlock(f.lock(other, "n", terms)) // long before the TTL
	})

	t.Run("to an extension, the deadline stays", func(t *testing.T) {
		f, c, other, lose, heal := start(t)
		l := f.everywhere(c, "n", terms)
		before := l.Deadline()
		lose()
		if err := l.Extend(t.Context(), 10*time.Minute); err == nil || l.Deadline().Sub(before) > time.Minute {
			t.Errorf("Extend: %v, and the deadline moved by %v", err, l.Deadline().Sub(before))
		}
		if _, err := other.Mutex("n", terms).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("another client was told %v, want %v", err, holdfast.ErrHeld)
		}
		heal()
		f.must(l.Extend(t.Context(), 10*time.Minute))
		if l.Deadline().Sub(before) < 8*time.Minute {
			t.Error("a confirmed extension did not move the deadline")
		}
		f.unlock(l)
	})

	t.Run("to a release, the name is free", func(t *testing.T) {
		f, c, other, lose, heal := start(t)
		l := f.everywhere(c, "n", &holdfast.MutexOptions{TTL: time.Hour})
		lose()
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Errorf("Unlock: %v, want %v", err, holdfast.ErrUnavailable)
		}
		next := f.lock(other, "n", terms)
		heal()
		testutil.Eventually(f, "Unlock says what became of the lock", func() bool {
			err := l.Unlock()
			return err == nil || errors.Is(err, holdfast.ErrUnknown) || errors.Is(err, holdfast.ErrNotHeld)
		})
		f.must(next.Extend(t.Context(), 10*time.Minute)) // which the late releases did not touch
		f.unlock(next)
	})
}
