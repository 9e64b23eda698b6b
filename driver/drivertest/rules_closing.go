package drivertest

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast/driver"
)

var closing = promise{"closing", []rule{
	{"wait", "Close makes a pending Wait return ErrClosed", closeWait},
	{"calls", "calls after Close return ErrClosed", closeCalls},
	{"holds", "Close releases no holds", closeHolds},
	{"others", "closing one client does not affect other clients", closeOthers},
}}

func closeWait(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	w := e.startWaitLoop(e.ctx, other, name)
	e.checkReturns("Close", e.slack+e.tolerance(), func() error {
		other.close()
		return nil
	})
	if !closedWithin(w.done, e.slack+e.tolerance()) {
		e.fatalf("Wait is still blocked after Close")
	}
	if !errors.Is(w.err, driver.ErrClosed) {
		e.errorf("Wait returned %v, want %v", w.err, driver.ErrClosed)
	}
}

func closeCalls(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	b := other.mustBeBusy(name)
	other.close()
	calls := map[string]func() error{
		"Try": func() error {
			_, err := other.Try(e.ctx, other.newRequest(e.newName(), e.longTTL))
			return err
		},
		"Wait":    func() error { return other.Wait(e.ctx, other.newRequest(name, e.longTTL), b.Busy) },
		"Renew":   func() error { return renewAll(e.ctx, other, []driver.Hold{g.Hold})[0].err },
		"Release": func() error { _, err := other.Release(e.ctx, g.Hold); return err },
	}
	for call, do := range calls {
		e.checkReturns(call, e.slack+e.tolerance(), func() error { return wantError(do(), driver.ErrClosed) })
	}
	e.first.mustRenew(g.Hold, e.longTTL)
}

func closeHolds(e *env) {
	name, other := e.newName(), e.newClient()
	g := other.mustAcquire(name, e.longTTL)
	other.close()
	e.first.mustBeHeldBy(name, g.Hold.Owner)
}

func closeOthers(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	third := e.newClient()
	w := third.startWait(context.WithoutCancel(e.ctx), third.mustBeBusy(name), name)
	other.close()
	e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
	third.mustBeFree(name)
}
