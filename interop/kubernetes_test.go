package interop

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The elector ignores annotations, so each renewal must also change the spec.
func TestElectorWaitsForEveryKindOfHold(t *testing.T) {
	for kind, acquire := range map[string]func(*holdfast.Client, context.Context) (*holdfast.Lease, error){
		"mutex": func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
			return c.Mutex(leaseName, &holdfast.MutexOptions{TTL: leaseTTL}).Lock(ctx)
		},
		"read": func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
			return c.RWMutex(leaseName, &holdfast.RWMutexOptions{TTL: leaseTTL}).RLock(ctx)
		},
		"permit": func(c *holdfast.Client, ctx context.Context) (*holdfast.Lease, error) {
			return c.Semaphore(leaseName, 3, &holdfast.SemaphoreOptions{TTL: leaseTTL}).Acquire(ctx, 1)
		},
	} {
		t.Run(kind, func(t *testing.T) {
			s := newSharedLease(t)
			ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
			defer cancel()
			l, err := acquire(s.client(), ctx)
			s.check(err)
			e := s.elector(eagerElector)
			if kind != "mutex" { // The Lease stays held when the oldest holder leaves.
				first := l
				l, err = acquire(s.client(), ctx)
				s.check(errors.Join(err, first.Unlock()))
			}
			time.Sleep(2 * leaseTTL)
			if e.leads() {
				t.Error("the elector leads beside the holder")
			}
			s.check(l.Unlock())
			e.await()
		})
	}
}

func TestElectorKeepsTheLeadWhileHoldfastQueues(t *testing.T) {
	s := newSharedLease(t)
	before := s.lock(holdfast.MutexOptions{TTL: time.Hour})
	s.check(before.Unlock())
	e := s.elector(electorTimes{leaseTTL, 3 * time.Second, 500 * time.Millisecond})
	e.await()
	c := s.client()
	_, err := c.Mutex(leaseName, &holdfast.MutexOptions{Fair: true, TTL: 3 * time.Second, Wait: 2 * leaseTTL}).Lock(t.Context())
	if !errors.Is(err, holdfast.ErrHeld) || s.free() || !e.leads() {
		t.Errorf("Lock: %v; the elector leads: %v", err, e.leads())
	}
	// Our last token stays in the Lease, but it is not the elector's.
	if hs, err := c.Holders(t.Context()); err != nil || len(hs) != 1 || !hs[0].Foreign || hs[0].Token != 0 || !strings.Contains(s.read(), fmt.Sprint(before.Token())) {
		t.Errorf("Holders = %+v, %v in %s", hs, err, s.read())
	}
	e.resign()
	after, err := c.Mutex(leaseName, &holdfast.MutexOptions{Wait: testutil.Timeout}).Lock(t.Context())
	s.check(err)
	if after.Token() <= before.Token() || !strings.Contains(s.read(), `"leaseTransitions":3`) {
		t.Errorf("token %d after %d in %s", after.Token(), before.Token(), s.read())
	}
}

func TestElectorReleaseFreesTheLockAtOnce(t *testing.T) {
	s := newSharedLease(t)
	e := s.elector(sleepyElector)
	e.await()
	if s.free() {
		t.Error("the lock is free while the elector leads")
	}
	e.resign()
	if !s.free() {
		t.Error("the lock is held after the release")
	}
}

// The elector compares renewTime in whole seconds.
func TestElectorSeesRenewalsWithinOneSecond(t *testing.T) {
	for _, renewals := range []int{1, 8} {
		t.Run(fmt.Sprint(renewals), func(t *testing.T) {
			s := newSharedLease(t)
			l := s.lock(holdfast.MutexOptions{TTL: leaseTTL, NoRenew: true})
			e := s.elector(eagerElector)
			second := time.Now().Truncate(time.Second).Add(time.Second)
			var last time.Time
			for i := range renewals + 1 {
				time.Sleep(time.Until(second.Add(time.Duration(50+850*i/renewals) * time.Millisecond)))
				last = time.Now()
				s.check(l.Extend(t.Context(), leaseTTL))
			}
			ttl := max(leaseTTL, time.Duration(s.spec().LeaseDurationSeconds)*time.Second) // Rounding must not hide a fault.
			if waited := e.await().Sub(last); waited < ttl {
				t.Errorf("the elector took the Lease %v after a renewal for %v", waited, ttl)
			}
			if err := l.Unlock(); err == nil || s.free() || !e.leads() {
				t.Errorf("a late Unlock: %v; the Lease is %s", err, s.read())
			}
		})
	}
}

func TestElectorWaitsForAMinimumHold(t *testing.T) {
	s := newSharedLease(t)
	start := time.Now()
	s.check(s.lock(holdfast.MutexOptions{TTL: leaseTTL, AtLeast: 2 * leaseTTL}).Unlock())
	if waited := s.elector(eagerElector).await().Sub(start); waited < 2*leaseTTL {
		t.Errorf("the elector took the Lease after %v", waited)
	}
}

func TestKilledElectorExpiresWhateverItsClockSaid(t *testing.T) {
	for name, c := range map[string]struct {
		offset time.Duration
		waits  bool // or else new clients try once each
	}{
		"behind": {-time.Hour, true}, "ahead": {time.Hour, true},
		"single tries": {0, false}, "behind with single tries": {-time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSharedLease(t)
			e := s.elector(eagerElector)
			e.await()
			e.Kill()
			last := time.Now()
			s.request(http.MethodPatch, fmt.Sprintf(`{"spec":{"renewTime":%q}}`, last.Add(c.offset).UTC().Format("2006-01-02T15:04:05.000000Z")))
			if c.waits {
				s.lock(holdfast.MutexOptions{Fair: true, TTL: 3 * time.Second}) // Its ticket's writes are no renewals.
			} else {
				testutil.Eventually(t, "the lock is free", func() bool {
					time.Sleep(200 * time.Millisecond)
					return s.free()
				})
			}
			if waited := time.Since(last); waited < leaseTTL {
				t.Errorf("Holdfast took the Lease after %v", waited)
			}
		})
	}
}

// An elector whose name was overwritten leads until its RenewDeadline.
func TestRevokedElectorStopsBeforeTheNextHolderStarts(t *testing.T) {
	s := newSharedLease(t)
	e := s.elector(electorTimes{6 * time.Second, 3 * time.Second, 500 * time.Millisecond})
	e.await()
	s.revoke(nil)
	s.lock(holdfast.MutexOptions{})
	if e.leads() {
		t.Error("the elector leads beside the holder")
	}
}

// clearedHold returns a hold whose name a deposed elector has removed, with ReleaseOnCancel.
func clearedHold(s *sharedLease) *holdfast.Lease {
	e := s.elector(sleepyElector)
	e.await()
	testutil.Eventually(s.t, "the elector's first renewal, which follows at once", func() bool {
		spec := s.spec()
		return spec.AcquireTime != spec.RenewTime
	})
	s.revoke(&holdfast.RevokeOptions{Now: true})
	l := s.lock(holdfast.MutexOptions{TTL: time.Hour})
	e.resign()
	if !strings.Contains(s.read(), `"holderIdentity":""`) {
		s.t.Fatalf("the elector did not clear %s", s.read())
	}
	return l
}

func TestHoldStandsAfterADeposedElectorClearsIt(t *testing.T) {
	s := newSharedLease(t)
	l := clearedHold(s)
	if s.free() {
		t.Error("another client got the lock")
	}
	s.check(l.Extend(t.Context(), time.Hour))
	if !strings.Contains(s.read(), `"holderIdentity":"holdfast:`) {
		t.Errorf("the renewal did not restore the holder in %s", s.read())
	}
}

// This is the documented exception to mutual exclusion.
func TestSecondElectorOnAClearedLeaseEndsTheHold(t *testing.T) {
	s := newSharedLease(t)
	l := clearedHold(s)
	e := s.elector(eagerElector)
	e.await()
	if err := l.Extend(t.Context(), time.Hour); !errors.Is(err, holdfast.ErrLost) || !strings.Contains(s.read(), `"holderIdentity":"elector-`) {
		t.Errorf("Extend: %v; the Lease is %s", err, s.read())
	}
}

func TestElectorsAndHoldfastTakeTurns(t *testing.T) {
	s := newSharedLease(t)
	var inside atomic.Int32
	work := func(context.Context, *holdfast.Lease) error {
		if inside.Add(1) > 1 {
			t.Error("there are two holders")
		}
		time.Sleep(30 * time.Millisecond)
		inside.Add(-1)
		return nil
	}
	var wg sync.WaitGroup
	for range 2 {
		c, e := s.client(), s.elector(eagerElector)
		wg.Go(func() {
			for range 20 {
				if err := c.Do(t.Context(), leaseName, work); err != nil {
					t.Error(err)
				}
				time.Sleep(rand.N(300 * time.Millisecond))
			}
		})
		wg.Go(func() {
			for i := range 20 {
				if i > 0 {
					time.Sleep(rand.N(300 * time.Millisecond))
					e.campaign()
				}
				e.await()
				work(t.Context(), nil)
				e.resign()
			}
		})
	}
	wg.Wait()
}

// TestTakeOverAfterACleanRelease measures from the start of the release until the one waiter
// leads. The releases fall at random points of the elector's polling.
func TestTakeOverAfterACleanRelease(t *testing.T) {
	s := newSharedLease(t)
	rounds := testutil.Rounds(t, 9, 9)
	median := func(who string, round func() time.Duration) time.Duration {
		var times []time.Duration
		for range rounds {
			times = append(times, round())
		}
		slices.Sort(times)
		t.Logf("%s: median %v, from %v to %v in %d rounds", who, times[rounds/2], times[0], times[rounds-1], rounds)
		return times[rounds/2]
	}
	pause := func() time.Time {
		time.Sleep(500*time.Millisecond + rand.N(3200*time.Millisecond))
		return time.Now()
	}

	l := s.lock(holdfast.MutexOptions{TTL: usualElector[0]})
	ours := median("Holdfast", func() time.Duration {
		old, released := l, make(chan time.Time)
		go func() {
			start := pause()
			if err := old.Unlock(); err != nil {
				t.Error(err)
			}
			released <- start
		}()
		l = s.lock(holdfast.MutexOptions{TTL: usualElector[0]})
		granted := time.Now()
		return granted.Sub(<-released)
	})
	s.check(l.Unlock())

	leader := s.elector(usualElector)
	leader.await()
	theirs := median("client-go", func() time.Duration {
		old := leader
		defer old.Kill()
		leader = s.elector(usualElector)
		start := pause()
		old.resign()
		return leader.await().Sub(start)
	})
	if ours >= theirs {
		t.Errorf("Holdfast took %v, and client-go %v", ours, theirs)
	}
}
