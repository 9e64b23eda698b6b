package engine

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine/pacer"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// acquisition is the retry loop of a queue. It requests the lock for the first waiter
// until the client holds the lock or the queue is empty. Only one goroutine runs it at
// a time.
type acquisition struct {
	engine    *Engine
	queue     *queue
	requester *requester
	slot      *pacer.Slot // for the next request; nil unless the store has a pacer
	failures  int         // the number of consecutive requests that have failed
	until     time.Time   // when the waiter of the latest request gives up, or zero
	arrivals  uint64      // the value of queue.arrivals at the latest request

	// behindReaders is set once a mutex without a ticket has met readers. It then takes one,
	// because readers that overlap would otherwise keep it out forever.
	behindReaders bool

	caller       context.Context // the caller's context, while the loop runs in the caller's goroutine
	callerWaiter *waiter
	delivered    *hold // the latest grant that a waiter took
}

func (a *acquisition) run(ctx context.Context) {
	for {
		p, done := a.step()
		if done || a.watch(p) {
			return
		}
		a.wait(ctx, p)
	}
}

// runInline runs an acquisition in the goroutine of w's caller until it has to wait or to serve
// another waiter. It returns the hold that it has delivered, if any.
//
// A request grows the caller's stack, and the runtime shrinks it again only if a waiting caller
// uses less than a quarter. Inlining would add this frame to those that remain during the wait.
//
//go:noinline
func (e *Engine) runInline(caller context.Context, w *waiter) (granted *hold) {
	e.tasks.runAcquisition(func(context.Context) {
		a := acquisition{engine: e, queue: w.queue, caller: caller, callerWaiter: w}
		var p pause
		done := false
		for p == (pause{}) && !done && a.caller != nil && caller.Err() == nil {
			p, done = a.step()
		}
		if granted = a.delivered; done {
			return
		}
		a.caller, a.callerWaiter = nil, nil
		if rest := new(a); !rest.watch(p) { // Only this copy escapes, so an uncontended call does not allocate one.
			rest.continueInBackground(p)
		}
	})
	return granted
}

func (a *acquisition) continueInBackground(p pause) {
	a.engine.tasks.readmit()
	a.engine.tasks.startAdmitted(func(ctx context.Context) {
		a.wait(ctx, p)
		a.run(ctx)
	})
}

// step makes at most one attempt, and returns the pause before the next step.
func (a *acquisition) step() (p pause, done bool) {
	queues := a.engine.queues
	w := queues.next(a.queue)
	if a.requester != nil && (w == nil || w.cfg != a.requester.cfg) {
		a.requester.recordGivingUp()
		a.requester.abandon()
		a.requester = nil
	}
	if w == nil {
		if a.slot != nil {
			a.slot.Leave()
		}
		return pause{}, true
	}
	if a.caller != nil && w != a.callerWaiter {
		// Leave the caller's goroutine, so that its cancellation cannot abort a request
		// for another waiter.
		a.caller = nil
		return pause{}, false
	}
	// An owner with a ticket must not delay, because the lock may have been handed to it.
	if delay := queues.yieldDelay(a.queue); delay > 0 && !a.requester.hasTicket() {
		return pause{delay: delay}, false
	}
	if a.engine.pacer != nil && a.slot == nil && a.takeSlot(w) {
		return pause{slot: true}, false
	}
	return a.request(w), false
}

// request sends a request for w and handles the reply.
func (a *acquisition) request(w *waiter) pause {
	queues, q := a.engine.queues, a.queue
	if a.requester == nil {
		a.requester = a.engine.newRequester(q.key.Key, w.cfg)
		a.requester.fair = a.requester.fair || a.behindReaders
		a.requester.block, a.requester.lastWaiter = queues.planBlock(q, w.cfg)
	}
	a.requester.queue = a.requester.queue || !w.brief && (a.engine.queuesAll() || a.requester.fair)
	// A grant that arrives as a notification answers the previous request. Its token may be too
	// old for a caller that arrived after that request.
	handoff := w.number <= a.arrivals
	a.arrivals = queues.recordSend(q)
	a.requester.slot, a.slot = a.slot, nil
	a.requester.due, a.requester.advance = w.due, w.cfg.mayAdvance(w.until)
	h, err := a.requester.send(w.values, a.caller, handoff)
	busy, isBusy := errors.AsType[*driver.Busy](err)
	switch {
	case err == nil:
		a.requester.recycle()
		a.failures, a.requester, a.behindReaders = 0, nil, false
		if queues.deliver(q, h) {
			a.delivered = h
		} else {
			h.discard()
		}
	case isBusy:
		a.failures = 0
		if !busy.Erased || busy.Left > 0 {
			queues.recordBusy(q, busy)
		}
		if busy.Erased {
			a.requester.abandon()
			a.requester = nil
			return stayOutPause(busy)
		}
		if busy.Kind == driver.Read && !a.requester.queue && !w.brief && a.engine.profile.Supports(driver.Read) {
			a.requester.abandon()
			a.requester, a.behindReaders = nil, true
			return pause{}
		}
		if w.brief && !a.requester.queue {
			// A brief wait takes no ticket, so no release would wake this loop. It polls instead.
			return pause{delay: max(a.requester.latency, time.Millisecond)}
		}
		a.requester.trackWait()
		a.until = w.until
		return pause{busy: busy}
	case a.caller != nil && a.caller.Err() != nil: // The caller has aborted the request, so the store is not at fault.
		queues.dequeue(w)
	case lockerr.RecoveryOf(err) != nil:
		r := lockerr.RecoveryOf(err)
		queues.recordRecovery(q, err, r)
		a.engine.reportRecovery(w.values, q.key.Key, err)
		return pause{delay: time.Until(r.End)}
	case lockerr.IsPermanent(err), !a.engine.contacted.Load(): // If the store has never replied, its address may be wrong.
		queues.fail(q, err)
	default:
		a.failures++
		queues.recordFailure(q, err)
		a.engine.emit(w.values, Event{Kind: AcquireFailed, Name: q.key.Name, LockKind: q.key.Kind, Err: err})
		return pause{delay: lockerr.RetryDelay(err, a.failures)}
	}
	return pause{}
}

// queuesAll reports whether callers without Fair join the store's queue too.
func (e *Engine) queuesAll() bool { return e.profile.Queue || e.profile.LooseQueue }
