package drivertest

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var expiry = promise{"expiry", []rule{
	{"ends", "a hold that is not renewed expires after its TTL, not before", expiryEnds},
	{"left", "Busy.Left is the hold's remaining TTL", expiryLeft},
	{"validity", "a Validity covers the requested TTL and does not outlast the hold in the store", expiryValidity},
	{"renewed", "a renewed hold outlives its original TTL", expiryRenewed},
	{"renew-raises", "Renew raises the remaining TTL to the requested TTL", expiryRenewRaises},
	{"renew-keeps", "Renew never shortens a hold", expiryRenewKeeps},
	{"try-raises", "a repeated Try raises the remaining TTL to the requested TTL", expiryTryRaises},
	{"try-keeps", "a repeated Try never shortens a hold", expiryTryKeeps},
	{"late-renew", "Renew does not restore an expired hold", expiryLateRenew},
	{"late-renew-retaken", "Renew of an expired hold does not affect the next owner's hold", expiryLateRenewRetaken},
	{"late-release", "Release of an expired hold does not affect the next owner's hold", expiryLateRelease},
}}

func expiryEnds(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.unit)
	e.checkGrantedAt(other.mustAwait(name, e.longTTL), g.at.add(e.unit))
}

// checkGrantedAt checks that next was granted at end, the expiry of the previous
// hold or tombstone.
func (e *env) checkGrantedAt(next *grant, end interval) {
	e.Helper()
	if e.before(next.at, end) {
		e.errorf("the lock was granted again %s", formatOffset(next.at, end))
	}
	if next.at.from.After(e.deadlineFor(end)) {
		e.errorf("the lock was granted again %s", formatOffset(next.at, end))
	}
}

func expiryLeft(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	for range 3 {
		if b := other.mustBeBusy(name); !e.expiresAt(b, g.at.add(e.longTTL)) {
			e.errorf("Left is %v, which puts the expiry %s", b.Left, formatOffset(b.expiry(), g.at.add(e.longTTL)))
		}
		e.sleep(e.unit / 2)
	}
}

func expiryValidity(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.shortTTL)
	var v driver.Validity
	var at interval
	e.beforeExpiry(g.at.add(e.shortTTL), func() {
		e.checkValidity(g.Validity, g.at, e.shortTTL, other.mustBeBusy(name))
		v, at = e.first.mustRenew(g.Hold, e.longTTL)
	})
	e.checkValidity(v, at, e.longTTL, other.mustBeBusy(name))
	v, at = e.first.mustRenew(g.Hold, e.unit)
	e.checkValidity(v, at, e.unit, other.mustBeBusy(name))
}

// checkValidity compares the Validity that a call returned with the expiry that
// another client observed.
func (e *env) checkValidity(v driver.Validity, at interval, requested time.Duration, observed *busy) {
	e.Helper()
	if v.Sent.Before(at.from) || v.Sent.After(at.to) {
		e.errorf("Validity.Sent is %v from the start of the call, want a time during the call", v.Sent.Sub(at.from))
	}
	if e.hidesExpiry(observed) {
		if v.TTL <= 0 || v.Session > 0 && v.TTL > v.Session {
			e.errorf("Validity.TTL is %v in a session with the timeout %v", v.TTL, v.Session)
		}
		return
	}
	if v.TTL < requested-e.profile.Unit {
		e.errorf("Validity.TTL is %v, want at least %v", v.TTL, requested)
	}
	promised := v.Sent.Add(v.TTL)
	if promised.After(observed.expiry().to.Add(e.tolerance())) {
		e.errorf("the Validity outlasts the hold by %v", promised.Sub(observed.expiry().to))
	}
}

func expiryRenewed(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.shortTTL)
	e.beforeExpiry(g.at.add(e.shortTTL), func() { e.first.mustRenew(g.Hold, e.longTTL) })
	e.sleepPast(g.at.add(e.shortTTL + e.unit))
	other.mustBeHeldBy(name, g.Hold.Owner)
}

func expiryRenewRaises(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL/2)
	_, at := e.first.mustRenew(g.Hold, e.longTTL)
	if b := other.mustBeBusy(name); !e.expiresAt(b, at.add(e.longTTL)) {
		e.errorf("after Renew with TTL %v, Left is %v", e.longTTL, b.Left)
	}
}

func expiryRenewKeeps(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	e.first.mustRenew(g.Hold, e.unit)
	if b := other.mustBeBusy(name); !e.expiresAt(b, g.at.add(e.longTTL)) {
		e.errorf("after Renew with TTL %v of a hold with TTL %v, Left is %v", e.unit, e.longTTL, b.Left)
	}
}

func expiryTryRaises(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL/2)
	e.first.mustGrant(r)
	r.TTL = e.longTTL
	again := e.first.mustGrant(r)
	if b := other.mustBeBusy(name); !e.expiresAt(b, again.at.add(e.longTTL)) {
		e.errorf("after a second Try with TTL %v, Left is %v", e.longTTL, b.Left)
	}
}

func expiryTryKeeps(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	g := e.first.mustGrant(r)
	r.TTL = e.unit
	e.first.mustGrant(r)
	if b := other.mustBeBusy(name); !e.expiresAt(b, g.at.add(e.longTTL)) {
		e.errorf("after a second Try with TTL %v on a hold with TTL %v, Left is %v", e.unit, e.longTTL, b.Left)
	}
}

func expiryLateRenew(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.unit)
	e.awaitExpiry(other, g)
	e.first.checkGone(g.Hold)
	other.mustBeFree(name)
}

// awaitExpiry waits until g, which has a TTL of one unit, has expired. If the store deletes
// expired holds in the background, it also waits until c sees that.
func (e *env) awaitExpiry(c *client, g *grant) {
	e.Helper()
	end := g.at.add(e.unit)
	e.sleepPast(end)
	if !e.harness.LazyExpiry && !e.profile.Has(driver.SessionTTL) {
		return
	}
	for len(c.inspect(g.Hold.Name)) > 0 && time.Now().Before(e.deadlineFor(end)) {
		e.sleep(e.unit / 20)
	}
}

func expiryLateRenewRetaken(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.unit)
	next := other.mustAwait(name, e.longTTL/2)
	e.first.checkGone(g.Hold)
	if b := e.first.mustBeHeldBy(name, next.Hold.Owner); !e.expiresAt(b, next.at.add(e.longTTL/2)) {
		e.errorf("the next owner's hold now expires %v", formatOffset(b.expiry(), next.at.add(e.longTTL/2)))
	}
}

func expiryLateRelease(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.unit)
	next := other.mustAwait(name, e.longTTL)
	if rel := e.first.release(g.Hold); rel.Freed {
		e.errorf("Release returned Freed true, want false")
	}
	e.first.mustBeHeldBy(name, next.Hold.Owner)
}
