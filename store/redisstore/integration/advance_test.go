package integration

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// newAdvancingWaiter returns a waiter of a new client that confirms its TTL in advance.
func (e *testEnv) newAdvancingWaiter(kind driver.Kind) *waiter {
	w := e.newWaiter(e.newStore(), ticketTTL)
	testhook.PauseRefreshes(w.store)
	w.Kind, w.Advance = kind, true
	if kind == driver.Permit {
		w.Permits, w.Capacity = 1, 1
	}
	return w
}

// hasConfirmed reports whether the first ticket of "k" has confirmed a TTL.
func (e *testEnv) hasConfirmed() bool {
	tickets := e.tickets("k")
	if len(tickets) == 0 {
		return false
	}
	_, ttl, _ := strings.Cut(strings.Fields(tickets[0])[7], "+")
	return ttl != ""
}

// releaseWithoutTurns releases a hold, and gives no head start to waiters without tickets.
func (w *waiter) releaseWithoutTurns(g driver.Grant) {
	w.e.Helper()
	g.Hold.Proof = nil
	w.e.noError(w.store.Release(w.e.Context(), g.Hold))
}

// forEachHandoff runs f for each script that hands a lock on. f creates its waiters with the given function.
func forEachHandoff(t *testing.T, f func(e *testEnv, newWaiter func() *waiter)) {
	for name, c := range map[string]struct {
		kind  driver.Kind
		floor int64 // The inline script leaves a floor above the clock to the general one.
	}{
		"inline":  {driver.Mutex, 0},
		"general": {driver.Mutex, 1 << 52},
		"permits": {driver.Permit, 0},
	} {
		t.Run(name, func(t *testing.T) {
			onNewServer(t, redistest.Spec{Clock: true, SlowClock: true}, func(e *testEnv) {
				f(e, func() *waiter {
					w := e.newAdvancingWaiter(c.kind)
					w.Floor = c.floor
					return w
				})
			})
		})
	}
}

// The lock is granted although no request of the waiter reaches the server after the release. The
// deadline counts from its last request, because the notification may be late.
func TestFirstWaiterGetsItsWholeTTLWithoutARequest(t *testing.T) {
	type lockFunc = func(context.Context) (*holdfast.Lease, error)
	mutex := func(o holdfast.MutexOptions) func(*holdfast.Client) lockFunc {
		return func(c *holdfast.Client) lockFunc { return c.Mutex("k", &o).Lock }
	}
	permit := func(c *holdfast.Client) lockFunc {
		return func(ctx context.Context) (*holdfast.Lease, error) { return c.Semaphore("k", 1, nil).Acquire(ctx, 1) }
	}
	for name, c := range map[string]struct {
		lock func(*holdfast.Client) lockFunc
		ttl  time.Duration
	}{
		"mutex":    {mutex(holdfast.MutexOptions{}), ticketTTL},
		"fair":     {mutex(holdfast.MutexOptions{Fair: true}), ticketTTL},
		"max hold": {mutex(holdfast.MutexOptions{MaxHold: time.Hour}), ticketTTL},
		"long TTL": {mutex(holdfast.MutexOptions{TTL: 80 * time.Second}), 80 * time.Second},
		"permit":   {permit, ticketTTL},
	} {
		// The tests are not parallel, because the client trusts a notification only for a few seconds.
		t.Run(name, func(t *testing.T) {
			e := newFaultEnv(t, faultConfig{spec: slowClock})
			testhook.PauseRefreshes(e.store)
			first, err := c.lock(e.other)(t.Context())
			e.must(err)
			var l *holdfast.Lease
			locked := async(func() (err error) { l, err = c.lock(e.client)(t.Context()); return err })
			testutil.Eventually(e, "the waiter has confirmed its TTL", e.hasConfirmed)
			confirmed := time.Now()
			e.link.HoldRequests()
			defer e.link.Resume()
			e.unlock(first)
			e.must(testutil.Receive(e, "the lock", locked))
			e.checkGrantedFor(c.ttl, confirmed)
			if late := l.Deadline().Add(l.Margin()).Sub(confirmed.Add(c.ttl)); late > 0 || late < -c.ttl/5 {
				t.Errorf("the lease and its margin end %v after the TTL from the confirmation", late)
			}
		})
	}
}

// Each release asks the next waiter to confirm, so every hand-off takes two trips.
func TestReleaseAsksTheNextWaiterToConfirm(t *testing.T) {
	forEachHandoff(t, func(e *testEnv, newWaiter func() *waiter) {
		holder := newWaiter()
		g := holder.acquire()
		waiters := []*waiter{newWaiter().enqueue(), newWaiter().enqueue(), newWaiter().enqueue()}
		for i, w := range waiters {
			released := time.Now()
			holder.releaseWithoutTurns(g)
			e.checkGrantedFor(ticketTTL, released)
			w.wait()
			w.Handoff = true
			if holder, g = w, w.acquire(); g.Validity.TTL != ticketTTL || g.Validity.Sent.After(released) {
				e.Fatalf("waiter %d: Validity = %+v, want %v from before the release", i, g.Validity, ticketTTL)
			}
			if i+1 < len(waiters) {
				waiters[i+1].wait()
				waiters[i+1].try()
			}
		}
	})
}

// Otherwise a waiter that has failed would keep the lock for its whole TTL.
func TestOnlyARecentConfirmationOfTheFirstWaiterCounts(t *testing.T) {
	forEachHandoff(t, func(e *testEnv, newWaiter func() *waiter) {
		holder := newWaiter()
		g := holder.acquire()
		wantReservation := func(why string, w *waiter) {
			holder.releaseWithoutTurns(g)
			if left := time.Duration(e.pttl(e.key("k"))) * time.Millisecond; left <= 0 || left > firstTerm {
				e.Fatalf("%s: the hold has %v left, want a reservation", why, left)
			}
			w.wait()
			w.Handoff = true
			asked := time.Now()
			if holder, g = w, w.acquire(); g.Validity.TTL < ticketTTL || g.Validity.Sent.Before(asked) {
				e.Fatalf("%s: Validity = %+v, want that of a new request", why, g.Validity)
			}
		}
		first, second := newWaiter().enqueue(), newWaiter().enqueue()
		e.Skew(100 * time.Millisecond)
		second.try()
		wantReservation("an old confirmation", first)
		wantReservation("the second waiter's request", second)

		plain := newWaiter()
		plain.Advance = false
		wantReservation("a waiter that must confirm later", plain.enqueue())
	})
}

func TestClosedWaiterIsPassedAlthoughItHasConfirmed(t *testing.T) {
	forEachHandoff(t, func(e *testEnv, newWaiter func() *waiter) {
		holder := newWaiter()
		g := holder.acquire()
		closed, live := newWaiter().enqueue(), newWaiter().enqueue()
		e.noError(nil, closed.store.Close(e.Context()))
		e.waitMembers(1)
		if !e.hasConfirmed() {
			e.Fatal("the first ticket has not confirmed its TTL")
		}
		holder.releaseWithoutTurns(g)
		if closed.Kind == driver.Mutex {
			if owner := e.owner("k"); owner != live.Owner {
				e.Fatalf("the owner is %q, want the live waiter", owner)
			}
		}
		live.acquire()
	})
}

// A holder that may not count subscribers cannot tell whether the waiter was killed.
func TestUncountedWaiterGetsOnlyAReservation(t *testing.T) {
	forEachHandoff(t, func(e *testEnv, newWaiter func() *waiter) {
		holder := newWaiter()
		g := holder.acquire()
		newWaiter().enqueue()
		e.Do("ACL", "SETUSER", "default", "-pubsub")
		released := time.Now()
		holder.releaseWithoutTurns(g)
		e.checkGrantedFor(firstTerm, released)
	})
}

// These waiters need a request after the release, so a confirmation would only let them keep the
// lock for longer if they failed.
func TestWaitersThatGainNothingDoNotConfirmInAdvance(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options holdfast.MutexOptions
		evicts  bool
	}{
		"no renewal": {options: holdfast.MutexOptions{NoRenew: true}},
		"at least":   {options: holdfast.MutexOptions{AtLeast: time.Second}},
		"eviction":   {evicts: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
			if c.evicts {
				e.Do("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "volatile-lru")
			}
			e.lock(e.open(), "k", nil)
			go e.open().Mutex("k", &c.options).Lock(t.Context())
			testutil.Eventually(e, "the waiter has a ticket", func() bool { return e.hasSubscribedTicket("k") })
			if ticket := e.tickets("k")[0]; strings.Contains(ticket, "+") {
				t.Errorf("the ticket is %q, want no confirmation", ticket)
			}
		})
	}
}
