package drivertest

import (
	"errors"

	"github.com/holdfast-go/holdfast/driver"
)

var downgrading = promise{"downgrading", []rule{
	{"shares", "a downgraded hold keeps its owner and token, and excludes only writers and mutexes", downgradeShares},
	{"queue", "a downgrade wakes the readers at the front of the queue, and no writer", brief(downgradeQueue)},
	{"expiry", "a downgraded hold keeps its expiry", downgradeExpiry},
	{"duplicates", "a repeated Downgrade or Try leaves the hold a reader", downgradeDuplicates},
	{"late", "Downgrade after a release returns ErrGone and writes nothing", downgradeLate},
	{"revoked", "Downgrade of a revoked hold returns ErrRevoked, and a downgraded hold can be revoked", downgradeRevoked},
}}

// checkDowngrade checks the result of downgrading h. It skips the case if the store is not
// a driver.Downgrader.
func (c *client) checkDowngrade(h driver.Hold, want error) {
	c.e.Helper()
	d, ok := c.Store.(driver.Downgrader)
	if !ok {
		c.e.Skipf("not applicable: %T does not implement driver.Downgrader", c.Store)
	}
	if err := d.Downgrade(c.e.ctx, h); !errors.Is(err, want) {
		c.e.fatalf("Downgrade returned %v, want %v", err, want)
	}
}

func downgradeShares(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	g := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	e.first.checkDowngrade(g.Hold, nil)
	if h := other.inspectOne(name); h.Kind != driver.Read || h.Owner != g.Hold.Owner || h.Token != g.Hold.Token {
		e.errorf("Inspect returned %+v for the downgraded hold %+v", h, g.Hold)
	}
	reader := other.mustAcquireAs(driver.Read, name, e.longTTL)
	e.checkTokenAbove(reader, g.Last)
	other.mustRelease(reader.Hold)
	other.mustRefuse(name, exclusiveKinds...)

	reader = other.mustAcquireAs(driver.Read, name, e.longTTL)
	e.first.mustRenew(g.Hold, e.longTTL)
	e.first.mustRelease(g.Hold)
	e.first.mustRefuse(name, exclusiveKinds...)
	other.mustRelease(reader.Hold)
	other.mustBeFree(name)
}

func downgradeQueue(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	g := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	front := []ticket{other.enqueueAs(driver.Read, name, e.longTTL), e.first.enqueueAs(driver.Read, name, e.longTTL)}
	writer, last := other.enqueueAs(driver.Write, name, e.longTTL), other.enqueueAs(driver.Read, name, e.longTTL)
	for i, r := range e.mustWakeAll(func() { e.first.checkDowngrade(g.Hold, nil) }, front...) {
		front[i].mustRelease(r.Hold)
	}
	last.mustBeQueued()
	next := e.mustWakeAll(func() { e.first.mustRelease(g.Hold) }, writer)[0]

	// This time a writer is first in the queue, and may be notified.
	last.cancel()
	writer = e.first.enqueueAs(driver.Write, name, e.longTTL)
	w := writer.wait()
	other.checkDowngrade(next.Hold, nil)
	e.sleep(e.unit / 20)
	if g, _ := writer.try(writer.handoff()); g != nil {
		e.fatalf("a writer was granted beside the downgraded hold")
	}
	freed := timed(func() { other.mustRelease(next.Hold) })
	e.mustWake(w, freed)
	writer.mustBeServed(freed)
}

func downgradeExpiry(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	g := e.first.mustAcquireAs(driver.Write, name, e.shortTTL)
	e.beforeExpiry(g.at.add(e.shortTTL), func() { e.first.checkDowngrade(g.Hold, nil) })
	other.mustRelease(other.mustAcquireAs(driver.Read, name, e.longTTL).Hold)
	e.checkGrantedAt(other.mustAwait(name, e.longTTL), g.at.add(e.shortTTL))
}

func downgradeDuplicates(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	r := e.first.newFairRequest(driver.Write, name, e.longTTL)
	g := e.first.mustGrant(r)
	e.first.checkDowngrade(g.Hold, nil)
	reader := other.mustAcquireAs(driver.Read, name, e.longTTL)
	e.first.checkDowngrade(g.Hold, nil)
	e.first.try(r) // nobody reads the reply to a late duplicate
	e.checkHoldCount(other, name, 2)
	other.mustRenew(reader.Hold, e.longTTL)
	other.mustRelease(reader.Hold)
	e.first.try(r)
	other.mustRelease(other.mustAcquireAs(driver.Read, name, e.longTTL).Hold)
	e.first.mustRelease(g.Hold)
	other.mustBeFree(name)
}

func downgradeLate(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	g := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	e.first.mustRelease(g.Hold)
	e.first.checkDowngrade(g.Hold, driver.ErrGone)
	next := other.mustAcquireAs(driver.Write, name, e.longTTL)
	e.first.checkDowngrade(g.Hold, driver.ErrGone)
	e.first.mustRefuse(name, driver.Read)
	other.mustRelease(next.Hold)
	other.mustBeFree(name)
}

func downgradeRevoked(e *env) {
	name, other := e.newReadWriteName(), e.newClient()
	g := e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	e.mustBreak(other, g, false)
	e.first.checkDowngrade(g.Hold, driver.ErrRevoked)
	other.mustRefuse(name, driver.Read)
	e.first.mustRelease(g.Hold)

	g = e.first.mustAcquireAs(driver.Write, name, e.longTTL)
	e.first.checkDowngrade(g.Hold, nil)
	e.mustBreak(other, g, false)
	e.checkRevoked(g.Hold)
	e.first.mustRelease(g.Hold)
	other.mustBeFree(name)
}
