package drivertest

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var waiting = promise{"waiting", []rule{
	{"release", "a release wakes waiters", waitRelease},
	{"missed", "Wait returns immediately if the lock was released after the Try that returned Busy", waitMissed},
	{"expiry", "Wait returns when the hold expires, even without a notification", waitExpiry},
	{"rest", "Wait returns when a tombstone expires, even without a notification", waitRest},
	{"break", "a forced release wakes waiters", waitBreak},
	{"everybody", "every waiter eventually acquires the lock, one at a time", waitEverybody},
	{"again", "a waiter that was woken and lost the race can wait again", waitAgain},
	{"ctx", "Wait returns ctx.Err() when its context is done", waitCtx},
	{"ctx-ended", "Wait returns immediately if its context is already done", waitCtxEnded},
	{"idle", "Wait blocks while the lock does not change", waitIdle},
	{"counted", "Released.Waiters counts the waiting clients other than the releasing one", waitCounted},
	{"leaves-nothing", "Wait leaves no state in the store after it returns", waitLeavesNothing},
}}

// A waitCall is a call of Wait that runs in another goroutine.
type waitCall struct {
	began time.Time
	done  chan struct{} // closed when Wait has returned
	err   error         // set before done is closed
	at    time.Time     // when Wait returned; set before done is closed
}

// startWait calls Wait in a goroutine and gives it time to block.
func (c *client) startWait(ctx context.Context, b *busy, name string) *waitCall {
	return c.startWaitFor(ctx, b, c.newRequest(name, c.e.longTTL))
}

func (c *client) startWaitFor(ctx context.Context, b *busy, r driver.Request) *waitCall {
	w := &waitCall{began: time.Now(), done: make(chan struct{})}
	go func() {
		defer close(w.done)
		w.err = c.Wait(ctx, r, b.Busy)
		w.at = time.Now()
	}()
	c.e.sleep(c.e.unit / 20)
	return w
}

// mustWake stops the case unless w returns nil soon after the lock was freed, or
// soon after w began if that is later.
func (e *env) mustWake(w *waitCall, freed interval) {
	e.Helper()
	due := e.deadlineFor(freed)
	if t := w.began.Add(e.slack); t.After(due) {
		due = t
	}
	if !closedWithin(w.done, time.Until(due)+e.unit) || w.at.After(due) {
		e.needsUntil.Store(nil) // The slack has allowed for a stall already.
		e.fatalf("Wait did not return within %v", due.Sub(w.began))
	}
	if w.err != nil {
		e.fatalf("Wait returned %v, want nil", w.err)
	}
}

func waitRelease(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	w := other.startWait(e.ctx, other.mustBeBusy(name), name)
	e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
	other.mustBeFree(name)
}

func waitMissed(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	b := other.mustBeBusy(name)
	freed := timed(func() { e.first.mustRelease(g.Hold) })
	e.mustWake(other.startWait(e.ctx, b, name), freed)

	g = e.first.mustAcquire(name, e.longTTL)
	b = other.mustBeBusy(name)
	freed = timed(func() { e.first.mustRelease(g.Hold) })
	e.first.mustAcquire(name, e.longTTL) // the lock is held again, but the missed release must still wake the waiter
	e.mustWake(other.startWait(e.ctx, b, name), freed)
}

func waitExpiry(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.shortTTL)
	var b *busy
	e.beforeExpiry(g.at.add(e.shortTTL), func() { b = other.mustBeBusy(name) })
	e.sleep(e.unit / 2) // Left counts from the Try, not from the Wait
	e.mustWake(other.startWait(e.ctx, b, name), g.at.add(e.shortTTL))
	other.mustAwait(name, e.longTTL)
}

func waitRest(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	end := e.first.releaseWithRest(g.Hold, e.shortTTL)
	var b *busy
	e.beforeExpiry(end, func() { b = other.mustBeBusy(name) })
	w := other.startWait(e.ctx, b, name)
	e.mustWake(w, end)
	other.mustRelease(other.mustAwait(name, e.longTTL).Hold)

	g = e.first.mustAcquire(name, e.longTTL)
	w = other.startWait(e.ctx, other.mustBeBusy(name), name) // Busy.Left is longer than the tombstone will last
	end = e.first.releaseWithRest(g.Hold, e.unit)
	e.mustWake(w, end)
}

func waitBreak(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	w := other.startWait(e.ctx, other.mustBeBusy(name), name)
	e.mustWake(w, timed(func() { e.mustBreak(e.first, g, true) }))
	other.mustBeFree(name)
}

func waitEverybody(e *env) {
	name := e.newName()
	start := e.first.mustAcquire(name, e.longTTL)
	go func() {
		sleep(e.ctx, e.unit/20)
		_, _ = e.first.Release(e.ctx, start.Hold)
	}()
	runConcurrently(e, func(c *client) {
		g, err := c.await(e.ctx, name, e.longTTL)
		if err != nil {
			e.errorf("waiting for the lock failed: %v", err)
			return
		}
		if rel, err := c.Release(e.ctx, g.Hold); err != nil || !rel.Freed {
			e.errorf("Release of a live hold returned %+v, %v; want Freed true", rel, err)
		}
	})
}

func waitAgain(e *env) {
	name, other := e.newName(), e.newClient()
	for range 3 {
		g := e.first.mustAcquire(name, e.longTTL)
		w := other.startWait(e.ctx, other.mustBeBusy(name), name)
		e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
		g = e.first.mustAcquire(name, e.longTTL) // wins the race against the woken waiter
		w = other.startWait(e.ctx, other.mustBeBusy(name), name)
		e.mustWake(w, timed(func() { e.first.mustRelease(g.Hold) }))
	}
}

func waitCtx(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	for _, c := range []struct {
		end  func(context.Context) (context.Context, context.CancelFunc)
		want error
	}{
		{context.WithCancel, context.Canceled},
		{func(ctx context.Context) (context.Context, context.CancelFunc) {
			return context.WithTimeout(ctx, e.unit)
		}, context.DeadlineExceeded},
	} {
		ctx, cancel := c.end(e.ctx)
		defer cancel()
		w := e.startWaitLoop(ctx, other, name)
		if c.want == context.Canceled {
			cancel()
		}
		if !closedWithin(w.done, e.unit+e.slack+e.tolerance()) {
			e.fatalf("Wait is still blocked after its context is done (%v)", ctx.Err())
		}
		if !errors.Is(w.err, c.want) {
			e.errorf("Wait returned %v, want %v", w.err, c.want)
		}
	}
}

// startWaitLoop is like startWait but repeats Wait until it returns an error,
// because a store that polls may return nil at any time.
func (e *env) startWaitLoop(ctx context.Context, c *client, name string) *waitCall {
	w := &waitCall{done: make(chan struct{})}
	b := c.mustBeBusy(name)
	go func() {
		defer close(w.done)
		r := c.newRequest(name, e.longTTL)
		for range maxWaits {
			if w.err = c.Wait(ctx, r, b.Busy); w.err != nil {
				return
			}
		}
		w.err = errBusyLoop
	}()
	e.sleep(e.unit / 20)
	return w
}

func waitCtxEnded(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	b := other.mustBeBusy(name)
	ctx, cancel := context.WithCancel(e.ctx)
	cancel()
	e.checkReturns("Wait with a canceled context", e.slack+e.tolerance(), func() error {
		err := other.Wait(ctx, other.newRequest(name, e.longTTL), b.Busy)
		return wantError(err, context.Canceled)
	})
}

func waitIdle(e *env) {
	const maxReturns = 100
	name, other := e.newName(), e.newClient()
	e.first.mustAcquire(name, e.longTTL)
	ctx, cancel := context.WithTimeout(e.ctx, e.unit)
	defer cancel()
	for n := 1; ; n++ {
		b := other.mustBeBusy(name)
		if other.Wait(ctx, other.newRequest(name, e.longTTL), b.Busy) != nil {
			return
		}
		if n == maxReturns {
			e.fatalf("Wait returned %d times within %v", n, e.unit)
		}
	}
}

// startQueuedWait waits for a held lock, with a ticket if the store has a queue. Once the
// waiter has been woken, finish takes its turn.
func (c *client) startQueuedWait(name string) (w *waitCall, finish func()) {
	c.e.Helper()
	r := c.newRequest(name, c.e.longTTL)
	r.Queue = c.e.profile.Queue || c.e.profile.LooseQueue
	g, b := c.try(r)
	if g != nil {
		c.e.fatalf("Try on a held lock was granted with token %d, want Busy", g.Hold.Token)
	}
	return c.startWaitFor(c.e.ctx, b, r), func() {
		g, err := c.awaitRequest(c.e.ctx, r)
		if err != nil {
			c.e.fatalf("waiting for the lock failed: %v", err)
		}
		c.mustRelease(g.Hold)
	}
}

// waitCounted doubles its pause in each round, because it cannot observe when
// the store has registered the waiter.
func waitCounted(e *env) {
	name, other := e.newName(), e.newClient()
	for pause := e.unit / 20; pause <= 4*e.shortTTL; pause *= 2 {
		g := e.first.mustAcquire(name, e.longTTL)
		w, finishOther := other.startQueuedWait(name)
		own, finishOwn := e.first.startQueuedWait(name)
		e.sleep(pause)
		var rel driver.Released
		e.mustWake(w, timed(func() { rel = e.first.mustRelease(g.Hold) }))
		e.mustWake(own, timed(finishOther))
		finishOwn()
		switch rel.Waiters {
		case -1, 1:
			return
		case 0: // the waiter is not registered yet, or its Wait returned to poll
		default:
			e.fatalf("Waiters is %d, want 1 or -1", rel.Waiters)
		}
	}
	e.errorf("Waiters stayed 0 while another client waited, want 1, or -1 if the store cannot count waiters")
}

func waitLeavesNothing(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	ctx, cancel := context.WithCancel(e.ctx)
	w := e.startWaitLoop(ctx, other, name)
	cancel()
	if !closedWithin(w.done, e.slack+e.tolerance()) {
		e.fatalf("Wait is still blocked after its context was canceled")
	}
	// A store may keep a subscription for a while, so poll until the count is 0.
	for pause := e.unit / 20; ; pause *= 2 {
		rel := e.first.mustRelease(g.Hold)
		if rel.Waiters <= 0 {
			break
		}
		if pause > e.longTTL {
			e.fatalf("Released.Waiters is still %d", rel.Waiters)
		}
		e.sleep(pause)
		g = e.first.mustAcquire(name, e.longTTL)
	}
	e.first.mustBeFree(name)
}
