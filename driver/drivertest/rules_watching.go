package drivertest

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
)

var watching = promise{"watching", []rule{
	{"release", "a release wakes a watcher", watched(waitRelease)},
	{"missed", "a release between Try and Watch wakes the watcher", watched(waitMissed)},
	{"expiry", "a watcher is woken when the hold expires", watched(watchExpiry)},
	{"idle", "a watcher is not woken while the lock does not change", watched(waitIdle)},
	{"tickets", "the watcher of each ticket is woken in its turn", watched(queueOneClient)},
	{"stop", "Watch returns at once, and stop ends only its own watch", watched(watchStop)},
	{"close", "Close wakes watchers, including later ones", watched(watchClose)},
}}

// watched returns a case whose clients call Watch in place of Wait.
func watched(check func(*env)) func(*env) {
	return func(e *env) {
		if _, ok := e.first.Store.(driver.Watcher); !ok {
			e.Skipf("not applicable: %T does not implement driver.Watcher", e.first.Store)
		}
		e.useWatch = true
		check(e)
	}
}

// Wait calls the store's Wait, or its Watch if the case tests that.
func (c *client) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if !c.e.useWatch {
		return c.Store.Wait(ctx, r, b)
	}
	woken, wake := context.WithCancel(ctx)
	defer wake()
	stop := c.Store.(driver.Watcher).Watch(r, b, wake)
	<-woken.Done()
	stop()
	return ctx.Err()
}

func watchExpiry(e *env) {
	other := e.newClient()
	g := e.first.mustAcquire(e.newName(), e.unit)
	end := g.at.add(e.unit)
	if next := other.mustAwait(g.Hold.Name, e.longTTL); next.at.from.After(e.deadlineFor(end)) {
		e.errorf("the lock was granted %s", formatOffset(next.at, end))
	}
}

func watchStop(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	w := other.startWait(e.ctx, other.mustBeBusy(name), name)
	b := other.mustBeBusy(name)
	e.checkReturns("Watch and stop", e.slack+e.tolerance(), func() error {
		stop := other.Store.(driver.Watcher).Watch(other.newRequest(name, e.longTTL), b.Busy, func() {})
		stop()
		return nil
	})
	e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
}

func watchClose(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	b := other.mustBeBusy(name)
	w := other.startWait(e.ctx, other.mustBeBusy(name), name)
	closed := timed(other.close)
	e.mustWake(w, closed)
	e.mustWake(other.startWait(e.ctx, b, name), closed)
}
