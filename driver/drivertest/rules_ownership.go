package drivertest

import "github.com/holdfast-go/holdfast/driver"

var ownership = promise{"ownership", []rule{
	{"release", "only the owner can release a hold", ownerRelease},
	{"release-rest", "only the owner can turn a hold into a tombstone", ownerReleaseRest},
	{"renew", "only the owner can renew a hold", ownerRenew},
	{"release-late", "a Release that arrives after a grant to another owner changes nothing", ownerReleaseLate},
	{"release-nothing", "Release on a free lock creates nothing", ownerReleaseNothing},
	{"renew-nothing", "Renew on a free lock creates nothing", ownerRenewNothing},
	{"release-unknown", "Release accepts a Hold built from the request, without a token", ownerReleaseUnknown},
	{"release-answer", "Released reports whether this call freed the lock, and the lock's latest token", ownerReleaseResult},
	{"apart", "a request for one lock does not affect other locks", ownerOtherLock},
}}

// withOtherOwner returns a copy of g's hold with a new owner ID.
func (c *client) withOtherOwner(g *grant) driver.Hold {
	h := g.Hold
	h.Owner = c.newOwner()
	return h
}

func ownerRelease(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	for _, c := range []*client{other, e.first} {
		if rel := c.release(c.withOtherOwner(g)); rel.Freed {
			e.errorf("Release by another owner returned Freed true, want false")
		}
		other.mustBeHeldBy(name, g.Hold.Owner)
	}
	e.first.mustRelease(g.Hold)
}

func ownerReleaseRest(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	h := other.withOtherOwner(g)
	h.Rest = e.longTTL
	other.release(h)
	if b := other.mustBeHeldBy(name, g.Hold.Owner); b.Resting {
		e.errorf("Release by another owner turned the hold into a tombstone")
	}
	e.first.mustRenew(g.Hold, e.longTTL)
}

func ownerRenew(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL/2)
	for _, c := range []*client{other, e.first} {
		c.checkGone(c.withOtherOwner(g))
	}
	if b := other.mustBeHeldBy(name, g.Hold.Owner); !e.expiresAt(b, g.at.add(e.longTTL/2)) {
		e.errorf("after Renew with TTL %v by another owner, the hold expires %s", e.longTTL, formatOffset(b.expiry(), g.at.add(e.longTTL/2)))
	}
}

func ownerReleaseLate(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustRelease(g.Hold)
	next := other.mustAcquire(name, e.longTTL)
	if rel := e.first.release(g.Hold); rel.Freed {
		e.errorf("Release returned Freed true, want false")
	}
	e.first.mustBeHeldBy(name, next.Hold.Owner)
	other.mustRenew(next.Hold, e.longTTL)
}

func ownerReleaseNothing(e *env) {
	name, other := e.newName(), e.newClient()
	for _, rest := range []bool{false, true} {
		h := driver.Hold{Name: name, Kind: driver.Mutex, Owner: e.first.newOwner(), TTL: e.longTTL}
		if rest {
			h.Rest = e.longTTL
		}
		if rel := e.first.release(h); rel.Freed {
			e.errorf("Release returned Freed true, want false")
		}
		other.mustBeFree(name)
	}
}

func ownerRenewNothing(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.checkGone(driver.Hold{Name: name, Kind: driver.Mutex, Owner: e.first.newOwner(), Token: 1, TTL: e.longTTL})
	other.mustBeFree(name)
}

func ownerReleaseUnknown(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	e.first.mustGrant(r)
	e.first.mustRelease(driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL, NotAfter: r.NotAfter})
	other.mustBeFree(name)
}

func ownerReleaseResult(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.checkReleasedToken(e.first.mustRelease(g.Hold), g)
	again := e.first.release(g.Hold)
	if again.Freed {
		e.errorf("a second Release returned Freed true, want false")
	}
	e.checkReleasedToken(again, g)
	next := other.mustAcquire(name, e.longTTL)
	e.checkReleasedToken(e.first.release(g.Hold), next)
	e.checkReleasedToken(other.mustRelease(next.Hold), next)
}

// checkReleasedToken checks rel.Token against g, the lock's latest grant.
func (e *env) checkReleasedToken(rel driver.Released, g *grant) {
	e.Helper()
	if rel.Token != 0 && rel.Token != g.Last {
		e.errorf("Released.Token is %d, want the latest token %d, or 0 if unknown", rel.Token, g.Last)
	}
}

func ownerOtherLock(e *env) {
	x, y, other := e.newName(), e.newName(), e.newClient()
	gx, gy := e.first.mustAcquire(x, e.longTTL/2), e.first.mustAcquire(y, e.longTTL/2)
	h := gx.Hold
	h.Name = y // owner and token still belong to x
	e.first.checkGone(h)
	if rel := e.first.release(h); rel.Freed {
		e.errorf("the owner of one lock released a different lock")
	}
	for _, g := range []*grant{gx, gy} {
		if b := other.mustBeHeldBy(g.Hold.Name, g.Hold.Owner); !e.expiresAt(b, g.at.add(e.longTTL/2)) {
			e.errorf("a hold now expires %s", formatOffset(b.expiry(), g.at.add(e.longTTL/2)))
		}
	}
	e.first.mustRelease(gx.Hold)
	other.mustBeHeldBy(y, gy.Hold.Owner)
	e.first.mustRelease(gy.Hold)
}
