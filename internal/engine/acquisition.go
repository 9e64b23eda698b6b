package engine

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// acquisition is the retry loop of a queue. It requests the lock for the first waiter
// until the client holds the lock or the queue is empty. Only one goroutine runs it at
// a time.
type acquisition struct {
	engine    *Engine
	queue     *queue
	requester *requester
	failures  int // consecutive

	caller       context.Context // non-nil while the loop runs inline
	callerWaiter *waiter
}

// A waitFunc blocks until it is time for the next request or its context is done.
type waitFunc func(context.Context)

func (a *acquisition) run(ctx context.Context) {
	for {
		wait, done := a.step()
		if done {
			return
		}
		if wait != nil {
			a.engine.queues.runWait(ctx, a.queue, wait)
		}
	}
}

// runInline runs the loop in the caller's goroutine. It moves the loop to a new
// goroutine as soon as it has to wait or to serve another waiter.
func (a *acquisition) runInline(caller context.Context) {
	a.engine.tasks.runAcquisition(func(context.Context) {
		var wait waitFunc
		done := false
		a.caller = caller
		for wait == nil && !done && caller.Err() == nil {
			wait, done = a.step()
		}
		a.caller = nil
		if done {
			return
		}
		a.engine.tasks.continueAcquisition(func(ctx context.Context) {
			if wait != nil {
				a.engine.queues.runWait(ctx, a.queue, wait)
			}
			a.run(ctx)
		})
	})
}

// step sends at most one request. If wait is not nil, it must run before the next step.
func (a *acquisition) step() (wait waitFunc, done bool) {
	queues := a.engine.queues
	w := queues.next(a.queue)
	if a.requester != nil && (w == nil || w.cfg != a.requester.cfg) {
		a.requester.abandon()
		a.requester = nil
	}
	if w == nil {
		return nil, true
	}
	if a.caller != nil && w != a.callerWaiter {
		// Leave the caller's goroutine, so that its cancellation cannot abort a request
		// for another waiter.
		return func(context.Context) {}, false
	}
	if delay := queues.yieldDelay(a.queue); delay > 0 {
		return func(ctx context.Context) { backoff.Sleep(ctx, delay) }, false
	}
	return a.request(w), false
}

// request sends a request for w and handles the reply.
func (a *acquisition) request(w *waiter) waitFunc {
	queues, q := a.engine.queues, a.queue
	if a.requester == nil {
		a.requester = a.engine.newRequester(q.key, w.cfg)
		a.requester.queue = a.engine.profile.Queue
	}
	queues.recordSend(q)
	h, err := a.requester.send(w.values, a.caller)
	busy, isBusy := errors.AsType[*driver.Busy](err)
	switch {
	case err == nil:
		a.failures, a.requester = 0, nil
		if !queues.deliver(q, h) {
			h.discard()
		}
	case isBusy:
		a.failures = 0
		queues.recordBusy(q, busy)
		last := a.requester.last
		return func(ctx context.Context) { a.waitForRelease(ctx, last, busy) }
	case a.caller != nil && a.caller.Err() != nil: // aborted; the store is not at fault
		queues.dequeue(w)
	case isPermanent(err), !a.engine.contacted.Load():
		queues.fail(q, err)
	default:
		a.failures++
		queues.recordFailure(q, err)
		delay := backoff.Delay(a.failures)
		return func(ctx context.Context) {
			a.engine.emit(w.values, Event{Kind: AcquireFailed, Name: q.key.Name, Err: err})
			backoff.Sleep(ctx, delay)
		}
	}
	return nil
}

// waitForRelease blocks until the store reports that the lock may be free.
func (a *acquisition) waitForRelease(ctx context.Context, r driver.Request, busy *driver.Busy) {
	if err := a.engine.store.Wait(ctx, r, busy); errors.Is(err, driver.ErrClosed) {
		a.engine.queues.fail(a.queue, driver.ErrClosed)
	}
	a.engine.queues.recordWake(a.queue)
}

// isPermanent reports whether a retry cannot help.
func isPermanent(err error) bool {
	switch {
	case errors.Is(err, driver.ErrKind), errors.Is(err, driver.ErrCorrupt),
		errors.Is(err, driver.ErrClosed), errors.Is(err, lockerr.ErrInvalid):
		return true
	case errors.Is(err, driver.ErrRefused):
		return !errors.Is(err, driver.ErrTemporary)
	}
	return false
}
