package drivertest

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var permits = promise{"permits", []rule{
	{"limit", "requests are granted whole while their permits fit, and a release returns a hold's permits", permitLimit},
	{"largest", "the largest capacity and the largest request work", permitLargest},
	{"tokens", "holds of all kinds of one name share a growing sequence of tokens", permitTokens},
	{"race", "concurrent owners never hold more permits than the capacity", permitRace},
	{"all-fit", "concurrent requests that fit together are all granted", permitAllFit},
	{"expiry", "a hold's permits return when it expires, although another hold renews", permitExpiry},
	{"longest", "a hold is not shortened by another hold or by a shorter renewal", permitLongest},
	{"duplicates", "a repeated Try or Release takes effect once", permitDuplicates},
	{"too-late", "a Try that arrives after NotAfter is refused", permitTooLate},
	{"capacity", "another capacity is a LimitError while the semaphore is in use, and works afterwards", permitCapacity},
	{"kinds", "another kind is a KindError while the name is held, and works afterwards", permitKinds},
	{"inspection", "Inspect returns each hold with its permits and the capacity", brief(permitInspection)},
	{"break", "Break ends only the given hold, whose permits stay in use until it is released", permitBreak},
}}

func permitLimit(e *env) {
	s, other := e.newSemaphore(5), e.newClient()
	two, one := e.first.mustTake(s, 2, e.longTTL), other.mustTake(s, 1, e.longTTL)
	if b := other.mustLack(s, 3); b.Kind != driver.Permit || b.Owner != two.Hold.Owner && b.Owner != one.Hold.Owner {
		e.errorf("Busy has kind %v and owner %q, want one of the holds", b.Kind, b.Owner)
	}
	last := e.first.mustTake(s, 2, e.longTTL)
	e.first.mustHaveFree(s, 0)
	e.first.mustRelease(two.Hold)
	other.mustHaveFree(s, 2)
	other.mustRelease(one.Hold)
	other.mustHaveFree(s, 3)
	e.first.mustRelease(last.Hold)
	other.mustHaveFree(s, 5)
}

func permitLargest(e *env) {
	s := e.newSemaphore(driver.MaxCapacity)
	g := e.first.mustTake(s, driver.MaxPermits, e.longTTL)
	e.first.mustRelease(e.first.mustTake(s, 1, e.longTTL).Hold)
	e.first.mustRelease(g.Hold)
}

func permitTokens(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	var last int64
	for range 2 {
		m := other.mustAcquire(s.name, e.longTTL)
		last = e.checkTokenAbove(m, last)
		other.mustRelease(m.Hold)
		a := e.first.mustTake(s, 2, e.longTTL)
		last = e.checkTokenAbove(a, last)
		for range 2 {
			b := other.mustTake(s, 1, e.longTTL)
			last = e.checkTokenAbove(b, last)
			other.mustRelease(b.Hold)
		}
		e.first.mustRelease(a.Hold) // the lowest token is released last
	}
}

func permitRace(e *env) {
	const rounds = 5
	s := e.newSemaphore(4)
	var turn, inside atomic.Int64
	runConcurrently(e, func(c *client) {
		for range rounds {
			n := turn.Add(1)%3 + 1
			g, err := c.awaitRequest(e.ctx, c.newPermitTicket(s, int(n), e.longTTL).request)
			if err != nil {
				e.errorf("waiting for permits failed: %v", err)
				return
			}
			if held := inside.Add(n); held > int64(s.capacity) {
				e.errorf("%d of %d permits are held", held, s.capacity)
			}
			sleep(e.ctx, e.unit/1000)
			inside.Add(-n)
			if rel, err := c.Release(e.ctx, g.Hold); err != nil || !rel.Freed {
				e.errorf("Release of a live hold returned %+v, %v; want Freed true", rel, err)
			}
		}
	})
	e.first.mustHaveFree(s, s.capacity)
}

func permitAllFit(e *env) {
	s := e.newSemaphore(100)
	var granted atomic.Int64
	runConcurrently(e, func(c *client) {
		if _, err := c.Try(e.ctx, c.newPermitRequest(s, 2, e.longTTL)); err != nil {
			e.errorf("a request that fits returned %v", err)
			return
		}
		granted.Add(2)
	})
	e.first.mustHaveFree(s, s.capacity-int(granted.Load()))
}

func permitExpiry(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	live := e.first.mustTake(s, 1, e.longTTL/2)
	dead := other.mustTake(s, 2, e.unit)
	e.first.mustRenew(live.Hold, e.longTTL)
	next := e.first.newPermitTicket(s, 2, e.longTTL).mustBeServed(dead.at.add(e.unit))
	e.checkGrantedAt(next, dead.at.add(e.unit))
	other.checkGone(dead.Hold)
	if other.release(dead.Hold).Freed {
		e.errorf("Release of an expired hold returned Freed true, want false")
	}
	other.mustHaveFree(s, 0)
}

func permitLongest(e *env) {
	s, other := e.newSemaphore(4), e.newClient()
	long := e.first.mustTake(s, 2, e.shortTTL)
	e.beforeExpiry(long.at.add(e.shortTTL), func() { e.first.mustRenew(long.Hold, e.longTTL) })
	e.first.mustRenew(long.Hold, e.unit)
	other.mustRelease(other.mustTake(s, 1, e.longTTL/2).Hold)
	short := other.mustTake(s, 1, e.unit)
	e.sleepPast(long.at.add(e.shortTTL))
	e.awaitHolders(s.name, 1, short.at.add(e.unit))
	other.mustHaveFree(s, 2)
	e.first.mustRelease(long.Hold)
}

func permitDuplicates(e *env) {
	s, other := e.newSemaphore(5), e.newClient()
	r := e.first.newPermitRequest(s, 2, e.longTTL)
	g := e.first.mustGrant(r)
	sendAgain := func() {
		if again := e.first.mustGrant(r); again.Hold.Token != g.Hold.Token {
			e.errorf("a repeated request got token %d, want %d", again.Hold.Token, g.Hold.Token)
		}
	}
	sendAgain()
	second := other.mustTake(s, 3, e.longTTL)
	waiter := other.enqueueFor(s, 1, e.longTTL)
	sendAgain()
	waiter.cancel()
	e.first.mustRelease(g.Hold)
	if e.first.release(g.Hold).Freed {
		e.errorf("a repeated Release returned Freed true, want false")
	}
	e.first.checkGone(g.Hold)
	other.mustHaveFree(s, 2)
	second.Hold.Token, second.Hold.Proof = 0, nil // as after a lost reply
	other.mustRelease(second.Hold)
	other.mustHaveFree(s, 5)
}

func permitTooLate(e *env) {
	e.skipIfDirect()
	s := e.newSemaphore(3)
	for free := s.capacity; free > 1; free-- {
		r := e.first.newPermitRequest(s, 1, e.longTTL)
		r.NotAfter = time.Now().Add(-e.unit)
		e.checkRefusedLate(r)
		e.first.mustHaveFree(s, free)
		e.first.mustTake(s, 1, e.longTTL)
	}
}

func permitCapacity(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	g := e.first.mustTake(s, 1, e.longTTL)
	for _, capacity := range []int{1, 2, 4} {
		r := other.newPermitRequest(semaphore{s.name, capacity}, 1, e.longTTL)
		checkMismatch(other, r, &driver.LimitError{InUse: 3, Wanted: capacity})
	}
	other.mustHaveFree(s, 2)
	e.first.mustRelease(g.Hold)
	s.capacity = 5
	g = other.mustTake(s, 5, e.unit)
	e.awaitHolders(s.name, 0, g.at.add(e.unit))
	e.first.mustHaveFree(semaphore{s.name, 2}, 2)
}

func permitKinds(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	for _, kind := range []driver.Kind{driver.Mutex, driver.Read, driver.Write} {
		if !e.profile.Supports(kind) {
			continue
		}
		g := e.first.mustTake(s, 1, e.longTTL)
		checkMismatch(other, other.newFairRequest(kind, s.name, e.longTTL), &driver.KindError{InUse: driver.Permit, Wanted: kind})
		other.mustHaveFree(s, 2)
		e.first.mustRelease(g.Hold)

		g = e.first.mustAcquireAs(kind, s.name, e.longTTL)
		checkMismatch(other, other.newPermitRequest(s, 1, e.longTTL), &driver.KindError{InUse: kind, Wanted: driver.Permit})
		e.first.mustRelease(g.Hold)
	}
	g := e.first.mustTake(s, 1, e.unit)
	e.awaitHolders(s.name, 0, g.at.add(e.unit))
	other.mustBeFree(s.name)

	s = e.newSemaphore(3)
	e.newTombstone(s.name, e.longTTL, e.longTTL/2)
	checkMismatch(other, other.newPermitRequest(s, 1, e.longTTL), &driver.KindError{InUse: driver.Mutex, Wanted: driver.Permit})
}

func permitInspection(e *env) {
	s, other := e.newSemaphore(4), e.newClient()
	grants := []*grant{e.first.mustTake(s, 2, e.longTTL), other.mustTake(s, 1, e.longTTL/2)}
	counts := map[*grant]int{grants[0]: 2, grants[1]: 1}
	other.enqueueFor(s, 2, e.longTTL)
	e.first.enqueueFor(s, 1, e.longTTL)
	matches := func(h driver.Holding, g *grant) bool {
		return h.Name == s.name && h.Kind == driver.Permit && h.Owner == g.Hold.Owner && h.Token == g.Hold.Token &&
			h.Permits == counts[g] && h.Capacity == s.capacity && !h.Foreign
	}
	if hs := other.inspect(s.name); !slices.EqualFunc(hs, grants, matches) {
		e.errorf("Inspect returned %+v, want holds of 2 and 1 of 4 permits", hs)
	}
	e.awaitListed(s.name, 2)
	if hs := other.inspect(""); !slices.ContainsFunc(hs, func(h driver.Holding) bool { return matches(h, grants[0]) }) {
		e.errorf("Inspect listed %+v, want a hold of 2 of 4 permits", hs)
	}
}

func permitBreak(e *env) {
	s, other := e.newSemaphore(3), e.newClient()
	a, b := e.first.mustTake(s, 1, e.longTTL), e.first.mustTake(s, 2, e.longTTL)
	e.checkBreakGone(other, s.name, a.Hold.Owner, b.Hold.Token)
	e.mustBreak(other, a, false)
	e.checkRevoked(a.Hold)
	e.first.mustRenew(b.Hold, e.longTTL)
	if hs := other.inspect(s.name); len(hs) != 2 || !hs[0].Revoked || hs[1].Revoked {
		e.errorf("Inspect returned %+v, want two holds of which the first is revoked", hs)
	}
	other.mustHaveFree(s, 0)
	e.mustWakeAll(func() { e.mustBreak(other, b, true) }, other.enqueueFor(s, 2, e.longTTL))
	e.checkForceReleased(b.Hold)
	other.mustHaveFree(s, 0)
	e.first.mustRelease(a.Hold)
	other.mustHaveFree(s, 1)
}
