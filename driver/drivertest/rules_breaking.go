package drivertest

import (
	"errors"

	"github.com/holdfast-go/holdfast/driver"
)

var breaking = promise{"breaking", []rule{
	{"revokes", "Break makes renewals fail with ErrRevoked and does not change the hold's expiry", breakRevokes},
	{"release", "releasing a revoked hold frees the lock", breakRelease},
	{"rest", "releasing a revoked hold with Hold.Rest leaves a tombstone", breakRest},
	{"ttl", "a revoked hold expires after its TTL, not before", breakTTL},
	{"now", "Break with now set frees the lock immediately", breakNow},
	{"revoked-now", "Break with now set frees a lock whose hold is already revoked", breakRevokedNow},
	{"compares", "Break acts only if the name, owner and token all match", breakCompares},
	{"late", "a Break that arrives after a grant to another owner changes nothing", breakLate},
	{"try", "a repeated Try does not undo a Break", breakTry},
	{"nothing", "Break on a free lock creates nothing", breakNothing},
}}

// mustBreak calls Break on g's hold and stops the case on an error.
func (e *env) mustBreak(c *client, g *grant, now bool) {
	e.Helper()
	h := g.Hold
	if err := c.Store.Break(e.ctx, h.Name, h.Owner, h.Token, now); err != nil {
		e.fatalf("Break of a live hold failed: %v", err)
	}
}

// checkBreakGone checks that both forms of Break return ErrGone.
func (e *env) checkBreakGone(c *client, name, owner string, token int64) {
	e.Helper()
	for _, now := range []bool{false, true} {
		err := c.Store.Break(e.ctx, name, owner, token, now)
		if !errors.Is(err, driver.ErrGone) {
			e.errorf("Break without a matching hold returned %v, want %v", err, driver.ErrGone)
		}
	}
}

// checkRevoked checks that renewing h returns ErrRevoked.
func (e *env) checkRevoked(h driver.Hold) {
	e.Helper()
	if _, _, err := e.first.renew(h, e.longTTL); !errors.Is(err, driver.ErrRevoked) {
		e.errorf("Renew of a revoked hold returned %v, want %v", err, driver.ErrRevoked)
	}
}

func breakRevokes(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL/2)
	for range 2 {
		e.mustBreak(other, g, false)
		e.checkRevoked(g.Hold)
		if b := other.mustBeBusy(name); !e.expiresAt(b, g.at.add(e.longTTL/2)) {
			e.errorf("the revoked hold expires %s", formatOffset(b.expiry(), g.at.add(e.longTTL/2)))
		}
	}
}

func breakRelease(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, false)
	e.first.mustRelease(g.Hold)
	other.mustBeFree(name)
}

func breakRest(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, false)
	end := e.first.releaseWithRest(g.Hold, e.longTTL/2)
	e.checkTombstone(other, name, end)
}

func breakTTL(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.shortTTL)
	e.beforeExpiry(g.at.add(e.shortTTL), func() { e.mustBreak(other, g, false) })
	e.checkGrantedAt(other.mustAwait(name, e.longTTL), g.at.add(e.shortTTL))
}

func breakNow(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, true)
	e.checkForceReleased(g.Hold)
	other.mustBeFree(name)
}

// checkForceReleased checks that h can be neither renewed nor released.
func (e *env) checkForceReleased(h driver.Hold) {
	e.Helper()
	if _, _, err := e.first.renew(h, e.longTTL); !errors.Is(err, driver.ErrGone) && !errors.Is(err, driver.ErrRevoked) {
		e.errorf("Renew after a forced release returned %v, want %v or %v", err, driver.ErrGone, driver.ErrRevoked)
	}
	if rel := e.first.release(h); rel.Freed {
		e.errorf("Release after a forced release returned Freed true, want false")
	}
}

func breakRevokedNow(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.mustBreak(other, g, false)
	e.mustBreak(other, g, true)
	e.checkForceReleased(g.Hold)
	other.mustBeFree(name)
}

func breakCompares(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.checkBreakGone(other, name, g.Hold.Owner, g.Hold.Token+1)
	e.checkBreakGone(other, name, g.Hold.Owner, g.Hold.Token-1)
	e.checkBreakGone(other, name, g.Hold.Owner, 0)
	e.checkBreakGone(other, name, other.newOwner(), g.Hold.Token)
	e.checkBreakGone(other, e.newName(), g.Hold.Owner, g.Hold.Token)
	e.first.mustRenew(g.Hold, e.longTTL)
	other.mustBeHeldBy(name, g.Hold.Owner)
}

func breakLate(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustRelease(g.Hold)
	next := e.first.mustAcquire(name, e.longTTL)
	e.checkBreakGone(other, name, g.Hold.Owner, g.Hold.Token)
	e.first.mustRenew(next.Hold, e.longTTL)
	other.mustBeHeldBy(name, next.Hold.Owner)
}

func breakTry(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	g := e.first.mustGrant(r)
	e.mustBreak(other, g, false)
	e.first.try(r) // both a grant and Busy are valid replies
	e.checkRevoked(g.Hold)
	other.mustBeBusy(name)
}

func breakNothing(e *env) {
	name, other := e.newName(), e.newClient()
	e.checkBreakGone(other, name, e.first.newOwner(), 1)
	other.mustBeFree(name)
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustRelease(g.Hold)
	e.checkBreakGone(other, name, g.Hold.Owner, g.Hold.Token)
	other.mustBeFree(name)
}
