package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// hold is the client's state for one grant. It only moves forward:
//
//	held ──► ended, with a cause ──► released, or passed to the reaper
//
// A hold ends at its deadline, at MaxHold or without progress, when the store reports it lost or
// revoked, and on Close or Unlock. Only Unlock releases it, because the holder may still be
// working. Without Unlock the lock of an ended hold expires. Unlock may instead pass a hold
// that has not ended to another caller; see handoff.go.
type hold struct {
	// These fields do not change once another goroutine can see the hold, except that
	// a refill sets record.Token, under mu and while the hold has no handles.
	engine     *Engine
	cfg        *HoldConfig   // read-only, because holds with equal options share it
	record     driver.Hold   // identifies the hold to the store
	queue      *queue        // nil if no waiter took the hold
	granted    time.Time     // when the reply arrived, on the engine's clock
	latency    time.Duration // how long the granted request took
	strayUntil *time.Time    // until then, a late copy of the request can acquire the lock again; usually nil
	session    time.Duration // the timeout of the store's session, or 0 if it has none

	lastWaiter atomic.Uint64 // the number of the last waiter that the hold may be passed to, or 0

	timer timerq.Entry[*hold] // fires at the next renewal or at the end of the hold

	mu             sync.Mutex      // guards the fields below
	values         context.Context // the current caller's context without its cancellation
	turn           turn
	validity       validity
	progress       *progressLimit // nil unless it is a leader's with a progress timeout
	cause          error          // why the hold ended; nil while it is held
	handles        []*Handle      // the handles that are not unlocked yet
	handleBuf      [1]*Handle     // saves an allocation for handles
	lossUnreported bool           // the Lost event has yet to be emitted
	untracked      bool           // the engine no longer renews the hold or waits for it
	downgrade      downgradePhase
	lag            timerLag // how late the timer has fired since the last confirmed request
	renewal        renewalState
	release        releaseState
}

// callbacks collects calls that must run after all mutexes are unlocked. These are
// observers, and cancel functions, which can call into the contexts of other leases.
type callbacks []func()

func (c callbacks) run() {
	for _, f := range c {
		f()
	}
}

// err returns why the hold ended, or nil while it is held. It checks the time, because
// timers fire late after a pause of the process.
//
// It leaves the Lost event to the renewer. User code gets here through any context
// method, possibly while holding a mutex that its observer needs.
func (h *hold) err(now time.Time) error {
	h.mu.Lock()
	after := h.endIfDueLocked(now)
	cause := h.cause
	h.mu.Unlock()
	after.run()
	return cause
}

// endsAtLocked returns when the hold ends unless it is renewed, and with which cause.
func (h *hold) endsAtLocked() (time.Time, error) {
	at, cause := h.validity.deadline, lockerr.ErrLost
	if limit, ok := h.maxHoldEndLocked(); ok && limit.Before(at) {
		at, cause = limit, lockerr.ErrMaxHold
	}
	if h.progress != nil && h.progress.endsAt.Before(at) {
		at, cause = h.progress.endsAt, lockerr.ErrNoProgress
	}
	return at, cause
}

// maxHoldEndLocked returns when the hold reaches MaxHold, if that limit applies.
func (h *hold) maxHoldEndLocked() (time.Time, bool) {
	if h.cfg.MaxHold == 0 || h.cfg.DeferMaxHold && !h.turn.limited {
		return time.Time{}, false
	}
	return h.granted.Add(h.turn.start).Add(h.cfg.MaxHold), true
}

func (h *hold) endIfDueLocked(now time.Time) callbacks {
	at, cause := h.endsAtLocked()
	if h.cause != nil || now.Before(at) {
		return nil
	}
	if cause == lockerr.ErrLost {
		cause = h.deadlineErrorLocked(now)
	}
	return h.endLocked(cause)
}

// end ends the hold and reports the loss, unless the hold has already ended.
func (h *hold) end(cause error) {
	h.mu.Lock()
	var after callbacks
	if h.cause == nil {
		after = append(h.endLocked(cause), h.reportLossLocked()...)
	}
	h.mu.Unlock()
	after.run()
}

// endLocked records the cause, fails pending calls of Extend and ends every lease on the hold.
func (h *hold) endLocked(cause error) callbacks {
	h.cause = cause
	h.renewal.failExtensions(cause)
	var after callbacks
	for _, hd := range h.handles {
		after = append(after, hd.endLocked(cause)...)
	}
	h.lossUnreported = h.release.phase == releaseNotSent && len(h.handles) > 0
	return after
}

// reportLossLocked returns the callback that emits the Lost event, at most once.
func (h *hold) reportLossLocked() callbacks {
	if !h.lossUnreported {
		return nil
	}
	h.lossUnreported = false
	return h.emitLaterLocked(Lost, h.cause)
}

// reportLeaksLocked returns the callbacks that emit Leaked, once for each lease that was garbage
// collected. A hold that is not renewed ends by itself, and so needs no report.
func (h *hold) reportLeaksLocked() (after callbacks) {
	if h.cause != nil || h.cfg.NoRenew {
		return nil
	}
	for _, hd := range h.handles {
		if hd.leaked.CompareAndSwap(true, false) {
			after = append(after, h.emitLaterLocked(Leaked, nil)...)
		}
	}
	return after
}

// remaining returns the time until the deadline.
func (h *hold) remaining(now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.validity.deadline.Sub(now)
}

// expiry returns the system time at which the lock expires unless it is renewed.
func (h *hold) expiry() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.engine.clock.ToSystem(h.validity.expiry)
}

// untrack removes the hold from the renewer, the hold set and its queue.
func (h *hold) untrack(r driver.Released) {
	h.mu.Lock()
	first := !h.untracked
	h.untracked = true
	last := h.turn
	h.engine.renewer.timers.Remove(&h.timer)
	h.mu.Unlock()
	if first {
		h.engine.holds.remove(h)
		h.engine.queues.clearHeld(h, r, last)
	}
}
