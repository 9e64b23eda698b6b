package drivertest

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var retries = promise{"retries", []rule{
	{"plain", "a duplicate request has no further effect, even if it arrives after later requests", withDuplicates(tryA, renewA, releaseA, tryB, renewB, releaseB)},
	{"rest", "a duplicate request does not change a tombstone", withDuplicates(tryA, renewA, restA)},
	{"break", "a duplicate request changes neither a revoked hold nor the next hold", withDuplicates(tryA, renewA, breakA, releaseA, tryB)},
	{"break-now", "a duplicate request does not change the hold granted after a forced release", withDuplicates(tryA, renewA, breakNowA, tryB, renewB)},
	{"too-late", "a Try that arrives after its NotAfter is refused and acquires nothing", tryTooLate},
	{"too-late-after-release", "a duplicate Try that arrives after Release and after its NotAfter acquires nothing", tryTooLateAfterRelease},
}}

// A scenario is the state of one lock that two owners, A and B, use from
// different clients.
type scenario struct {
	e    *env
	a, b actor
}

// An actor is one owner in a scenario.
type actor struct {
	*client
	r driver.Request
	g *grant // nil until the first grant
}

// A step is one request in a scenario.
type step struct {
	name   string
	owner  string // the sender; empty for an operator's Break
	holder string // the lock's holder after the first delivery
	send   func(sc *scenario) (effect bool)
}

// Values of step.holder. The values ownerA and ownerB also identify senders.
const (
	nobody    = "nobody"
	ownerA    = "A"
	ownerB    = "B"
	revoked   = "A, revoked"
	tombstone = "a tombstone of A"
)

var (
	tryA      = step{"Try by A", ownerA, ownerA, func(sc *scenario) bool { return sc.a.sendTry() }}
	renewA    = step{"Renew by A", ownerA, ownerA, func(sc *scenario) bool { return sc.a.sendRenew() }}
	releaseA  = step{"Release by A", ownerA, nobody, func(sc *scenario) bool { return sc.a.sendRelease(0) }}
	restA     = step{"Release with Rest by A", ownerA, tombstone, func(sc *scenario) bool { return sc.a.sendRelease(sc.e.longTTL / 2) }}
	breakA    = step{"Break of A", "", revoked, func(sc *scenario) bool { return sc.sendBreak(false) }}
	breakNowA = step{"forced release of A", "", nobody, func(sc *scenario) bool { return sc.sendBreak(true) }}
	tryB      = step{"Try by B", ownerB, ownerB, func(sc *scenario) bool { return sc.b.sendTry() }}
	renewB    = step{"Renew by B", ownerB, ownerB, func(sc *scenario) bool { return sc.b.sendRenew() }}
	releaseB  = step{"Release by B", ownerB, nobody, func(sc *scenario) bool { return sc.b.sendRelease(0) }}
)

func (a *actor) sendTry() bool {
	g, _ := a.try(a.r)
	switch {
	case g == nil:
		return false
	case a.g != nil && a.g.Hold.Token != g.Hold.Token:
		a.e.errorf("a repeated Try returned token %d, want the first token %d", g.Hold.Token, a.g.Hold.Token)
	case a.g == nil:
		a.g = g
	}
	return true
}

func (a *actor) sendRenew() bool {
	_, _, err := a.renew(a.g.Hold, a.e.longTTL)
	return err == nil
}

func (a *actor) sendRelease(rest time.Duration) bool {
	h := a.g.Hold
	h.Rest = rest
	return a.release(h).Freed
}

func (sc *scenario) sendBreak(now bool) bool {
	h := sc.a.g.Hold
	err := sc.b.Store.Break(sc.e.ctx, h.Name, h.Owner, h.Token, now)
	return err == nil
}

// withDuplicates returns a case that runs every prefix of steps, followed by a
// duplicate of one step in that prefix. Each combination uses a new lock.
func withDuplicates(steps ...step) func(*env) {
	return func(e *env) {
		a, b, observer := e.first, e.newClient(), e.newClient()
		for last := range steps {
			for again := range steps[:last+1] {
				name := e.newName()
				sc := &scenario{e, actor{a, a.newRequest(name, e.longTTL), nil}, actor{b, b.newRequest(name, e.longTTL), nil}}
				start := time.Now()
				sc.run(steps[:last+1])
				if !steps[again].mayReacquire(steps[last]) {
					sc.checkDuplicate(steps[again], steps[last], observer, start)
				}
			}
		}
	}
}

func (sc *scenario) run(steps []step) {
	sc.e.Helper()
	for _, s := range steps {
		if !s.send(sc) {
			sc.e.fatalf("%s had no effect when it was first sent", s.name)
		}
	}
}

// mayReacquire reports whether s is a Try and the lock is free after last. A
// duplicate of s may then be granted until its NotAfter, which the case
// too-late-after-release checks.
func (s step) mayReacquire(last step) bool {
	return last.holder == nobody && (s.name == tryA.name || s.name == tryB.name)
}

// checkDuplicate sends s again after last, and checks that the observer sees the
// same state before and after. The scenario began at start.
func (sc *scenario) checkDuplicate(s, last step, observer *client, start time.Time) {
	sc.e.Helper()
	before := observer.probe(sc.a.r.Name)
	effect := s.send(sc)
	raised := time.Duration(0)
	if s.owner == last.holder && s.holder == last.holder {
		raised = time.Since(start) // the duplicate may restart the TTL of a live hold
	} else if effect && s.owner != "" && last.holder != revoked {
		sc.e.errorf("a duplicate %s after %s reported success", s.name, last.name)
	}
	after := observer.probe(sc.a.r.Name)
	if diff := sc.e.diffProbes(before, after, raised); diff != "" {
		sc.e.errorf("a duplicate %s after %s changed the lock: %s", s.name, last.name, diff)
	}
}

// probe returns the Busy reply for name, or nil if the lock is free.
func (c *client) probe(name string) *busy {
	c.e.Helper()
	g, b := c.try(c.newRequest(name, c.e.longTTL))
	if g != nil {
		c.mustRelease(g.Hold)
	}
	return b
}

// diffProbes describes how y differs from the earlier probe x, or returns "".
// The expiry may have moved later by up to raised.
func (e *env) diffProbes(x, y *busy, raised time.Duration) string {
	switch {
	case x == nil && y == nil:
		return ""
	case x == nil:
		return fmt.Sprintf("it was free and is now held by %q", y.Owner)
	case y == nil:
		return fmt.Sprintf("it was held by %q and is now free", x.Owner)
	case x.Owner != y.Owner || x.Resting != y.Resting:
		return fmt.Sprintf("it was held by %q (Resting %v) and is now held by %q (Resting %v)", x.Owner, x.Resting, y.Owner, y.Resting)
	}
	// The earlier probe may be too late as well.
	latest := interval{x.expiry().from.Add(-e.harness.Lag), x.expiry().to.Add(raised)}
	if !e.expiresAt(y, latest) {
		return fmt.Sprintf("it now expires %s", formatOffset(y.expiry(), latest))
	}
	return ""
}

// checkRefusedLate sends r, whose NotAfter has passed, and expects a refusal.
func (e *env) checkRefusedLate(r driver.Request) {
	e.Helper()
	g, err := e.first.Try(e.ctx, r)
	var b *driver.Busy
	switch {
	case err == nil:
		e.fatalf("the late Try was granted with token %d", g.Hold.Token)
	case errors.As(err, &b):
		e.errorf("the late Try returned Busy for a free lock")
	}
}

// skipIfDirect skips the case if requests cannot arrive late.
func (e *env) skipIfDirect() {
	if e.harness.Direct {
		e.Skip("not applicable: requests cannot arrive late (Harness.Direct is set)")
	}
}

func tryTooLate(e *env) {
	e.skipIfDirect()
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	r.NotAfter = time.Now().Add(-e.unit)
	e.checkRefusedLate(r)
	other.mustBeFree(name)
}

func tryTooLateAfterRelease(e *env) {
	e.skipIfDirect()
	r := e.first.newRequest(e.newName(), e.longTTL)
	r.NotAfter = time.Now().Add(e.shortTTL)
	end := interval{r.NotAfter, r.NotAfter}
	var g *grant
	// A store that has read the server's clock late refuses early by that delay.
	e.beforeExpiry(end.add(-e.shortTTL/2), func() { g = e.first.mustGrant(r) })
	e.first.mustRelease(g.Hold)
	e.sleepPast(end)
	e.checkRefusedLate(r)
	e.newClient().mustBeFree(r.Name)
}
