//go:build soak

package quorum_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestServersForget: two of three servers forget a lock while its holder works,
// since they keep nothing or lost power, and the third never heard of it. Nobody is
// let in before the holder has stopped, and the next token is greater, though the
// next client's clock is ten minutes behind. Where the quarantine is off somebody is
// let in at once.
func TestServersForget(t *testing.T) {
	for _, how := range []string{"keep nothing", "lose power"} {
		for _, trusting := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, trusting=%v", how, trusting), func(t *testing.T) {
				t.Parallel()
				ttl := 5 * time.Second // for which those that forgot do not vote
				if trusting {
					ttl = time.Minute // whose end nobody waits for
				}
				f := newFleet(t, 3, ttl, redistest.Spec{AOF: how == "lose power"})
				links := f.links()
				holder := f.client(machine{clock: 5 * time.Minute, links: links})
				next := f.client(machine{clock: -5 * time.Minute, trusting: trusting})
				terms := &holdfast.MutexOptions{TTL: ttl, NoRenew: true}
				f.unlock(f.lock(next, "first", terms)) // whose return from the disk is in nobody's way

				forget := []func(){f.servers[0].Kill, f.servers[1].Kill}
				if how == "lose power" {
					forget = []func(){f.servers[0].Synced(), f.servers[1].Synced()}
				}
				links[2].Refuse()
				first := f.lock(holder, "n", terms)
				if f.owner(2, "n") != "" {
					t.Fatal("the third server has the lock")
				}
				for i := range forget {
					forget[i]()
					f.servers[i].Restart()
				}
				deadline := first.Deadline() // until when the holder works, unless it hears of the loss
				var second *holdfast.Lease
				testutil.Eventually(f, "the name is granted again", func() bool {
					l, ok := f.tries(next, "n", terms)
					second = l
					return ok
				})
				if overlap := time.Now().Before(deadline); overlap != trusting {
					t.Errorf("a second holder while the first one worked: %v, want %v", overlap, trusting)
				}
				if second.Token() <= first.Token() {
					t.Errorf("token %d came after %d", second.Token(), first.Token())
				}
				f.release(first, second)
			})
		}
	}
}

// TestServersClockSteps: the wall clocks of servers step, by which they expire
// locks. One of three does no harm. Two that step forwards let a second holder in,
// whose token is greater, and the first learns by its next request; two that step
// back keep the lock of a dead client for so much longer.
func TestServersClockSteps(t *testing.T) {
	const step = time.Minute
	for _, x := range []struct {
		servers int
		step    time.Duration
		second  bool // a second holder is let in
		longer  bool // a dead holder's lock outlives its TTL
	}{
		{1, step, false, false},
		{1, -step, false, false},
		{2, step, true, false},
		{2, -step, false, true},
	} {
		t.Run(fmt.Sprintf("%d by %v", x.servers, x.step), func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, 3, time.Hour, redistest.Spec{Clock: true})
			c, other := f.client(machine{}), f.client(machine{})
			terms := &holdfast.MutexOptions{TTL: 30 * time.Second, NoRenew: true}
			l := f.everywhere(c, "n", terms)
			dead := f.everywhere(c, "dead", &holdfast.MutexOptions{TTL: 5 * time.Second, NoRenew: true})
			for _, s := range f.servers[:x.servers] {
				s.Skew(x.step)
			}

			second, err := other.Mutex("n", terms).TryLock(t.Context())
			defer f.release(l, second)
			if x.second != (err == nil) || !x.second && !errors.Is(err, holdfast.ErrHeld) {
				t.Fatalf("a second client was told %v; want that it is let in: %v", err, x.second)
			}
			err = l.Extend(t.Context(), time.Minute)
			if x.second {
				if second.Token() <= l.Token() {
					t.Errorf("token %d came after %d", second.Token(), l.Token())
				}
				if !errors.Is(err, holdfast.ErrLost) {
					t.Errorf("the first holder's next request: %v, want %v", err, holdfast.ErrLost)
				}
			} else if err != nil {
				t.Errorf("Extend: %v", err)
			}

			<-dead.Context().Done()
			if x.longer {
				time.Sleep(time.Until(dead.Deadline().Add(time.Second))) // its TTL is over for certain
				_, err := other.Mutex("dead", terms).TryLock(t.Context())
				var held *holdfast.HeldError
				if !errors.As(err, &held) || time.Until(held.Until) < step/2 {
					t.Errorf("the lock of a dead client: %v; want one that is held for a minute", err)
				}
			} else {
				f.unlock(f.lock(other, "dead", terms))
			}

			latest := l.Token()
			if x.second {
				latest = second.Token()
			}
			f.release(l, second)
			next := f.lock(other, "n", terms)
			if next.Token() <= latest {
				t.Errorf("token %d came after %d", next.Token(), latest)
			}
			f.unlock(next)
		})
	}
}
