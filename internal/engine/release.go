package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// releaseState is the progress of one hold's release. It is guarded by hold.mu.
type releaseState struct {
	phase    releasePhase
	reported bool       // see noteReport
	by       *Handle    // the handle whose Unlock sent the release
	again    *rerelease // nil unless the first request has failed
}

type releasePhase uint8

const (
	releaseNotSent releasePhase = iota
	releaseInFlight
	releaseUnconfirmed // Unlock may be called again
	releaseDone        // confirmed, or left to the reaper
)

var unlockLimit = lockerr.Limit{Duration: 3 * time.Second, Setting: "the fixed limit of Unlock"}

// Unlock ends the handle. Unlocking the last handle releases the hold in the store, or
// passes it to a waiter. Unlocking the last writer of a Write hold downgrades it.
func (hd *Handle) Unlock() error {
	h := hd.hold
	hasSuccessor := h.engine.queues.hasSuccessor(h)
	now := h.engine.clock.Now()
	h.mu.Lock()
	if again := h.release.again; hd == h.release.by && h.release.phase == releaseUnconfirmed {
		h.release.phase = releaseInFlight
		h.mu.Unlock()
		return h.releaseAgain(now, again)
	}
	if hd.unlocked {
		h.mu.Unlock()
		return lockerr.ErrNotHeld
	}
	after := h.endIfDueLocked(now)
	after = append(after, h.reportLossLocked()...)
	loss := h.lossLocked(now)
	after = append(after, h.removeHandleLocked(hd)...)
	last := len(h.handles) == 0
	downgrade := hd.kind != driver.Read && h.beginDowngradeLocked()
	pass := last && hasSuccessor && h.canPassLocked(now)
	refill := last && !pass && h.canRefillLocked(now)
	if last && !pass && !refill {
		h.beginReleaseLocked(hd, now)
	}
	h.mu.Unlock()
	after.run()
	switch {
	case pass:
		h.passOn(now)
	case refill:
		return h.refillOrRelease(hd, now)
	case last && loss != nil:
		h.releaseLost(loss, now)
	case last:
		return h.releaseNow(now)
	case downgrade:
		return h.downgradeOnUnlock()
	}
	return loss
}

func (h *hold) beginReleaseLocked(by *Handle, now time.Time) {
	if h.cause == nil {
		h.cause = lockerr.ErrNotHeld
	}
	h.turn.brief = now.Sub(h.granted)-h.turn.start < handoffWindow
	h.release.phase, h.release.by = releaseInFlight, by
	h.renewal.failExtensions(lockerr.ErrNotHeld)
	h.renewal.supersedeOverdue()
}

func (h *hold) removeHandleLocked(hd *Handle) callbacks {
	hd.unlocked = true
	after := hd.endLocked(lockerr.ErrNotHeld)
	if i := slices.Index(h.handles, hd); i >= 0 {
		h.handles = slices.Delete(h.handles, i, i+1)
	}
	return after
}

// releaseNow releases the hold and returns Unlock's result. The reaper takes over if
// the release fails, or if a stray request can still acquire the lock again.
func (h *hold) releaseNow(now time.Time) error {
	mayStray := h.strayUntil != nil && h.strayUntil.After(time.Now())
	limit := unlockLimit
	if left := h.remaining(now); left < limit.Duration {
		limit = lockerr.Limit{Duration: left, Setting: lockerr.DeadlineSetting}
	}
	var reply driver.Released
	var again *rerelease // nil unless the first request has failed
	err := h.sendRelease(now, limit, func(ctx context.Context, request driver.Hold) (err error) {
		if reply, err = h.engine.store.Release(ctx, request); err == nil {
			return nil
		}
		again = &rerelease{hold: h, mayHaveRun: mayHaveRun(err)}
		return again.retry(ctx, request, err)
	})
	if err != nil {
		err = h.releaseFailed(cmp.Or(again, &rerelease{hold: h, mayHaveRun: true}), err)
	} else {
		h.setPhase(releaseDone)
		if mayStray {
			h.engine.reaper.add(time.Now().Add(minRecheckDelay), h.newStrayRelease(nil))
		}
		if again != nil {
			reply, err = again.reply, again.result()
		} else if !reply.Freed {
			err = goneBecause(reply.Cause)
		}
	}
	h.emit(Released, err)
	h.untrack(reply)
	return err
}

// releaseFailed passes the hold to the reaper, lets Unlock be called again, and returns its error.
func (h *hold) releaseFailed(again *rerelease, err error) error {
	h.mu.Lock()
	h.release.phase, h.release.again = releaseUnconfirmed, again
	h.mu.Unlock()
	p := h.newPendingRelease(func(driver.Released) {})
	p.release = again.send
	h.engine.reaper.add(time.Now().Add(min(lockerr.RetryAfter(err), h.engine.timeout)), p)
	return releaseError(err)
}

// releaseAgain returns the result of an Unlock that follows a failed one.
func (h *hold) releaseAgain(now time.Time, again *rerelease) error {
	err := h.sendRelease(now, unlockLimit, func(ctx context.Context, request driver.Hold) error {
		return again.retry(ctx, request, again.confirm(ctx, request))
	})
	if replied, _ := again.progress(); replied && err == driver.ErrClosed {
		err = nil // the reaper got the reply before Close ended
	}
	if err != nil {
		h.setPhase(releaseUnconfirmed)
		err = releaseError(err)
	} else {
		h.setPhase(releaseDone)
		err = again.result()
	}
	h.emit(Released, err)
	return err
}

// sendRelease calls send with a release request, even if the caller's context is done.
// The limit counts from now, the start of Unlock.
func (h *hold) sendRelease(now time.Time, limit lockerr.Limit, send func(context.Context, driver.Hold) error) error {
	request := h.record
	request.Rest = max(0, h.cfg.MinHold-now.Sub(h.granted))
	err := driver.ErrClosed
	h.engine.tasks.run(func() {
		ctx := h.engine.timers.WithDeadline(h.values, h.engine.clock.ToSystem(now.Add(limit.Duration)), nil)
		defer ctx.Stop()
		err = limit.Explain(ctx, send(ctx, request))
	})
	return err
}

// releaseError returns Unlock's error for a release request that failed.
func releaseError(err error) error {
	if errors.Is(err, driver.ErrUnknown) {
		return fmt.Errorf("%w: the release was not confirmed, so the lock may stay held until it expires: %w",
			driver.ErrUnavailable, &undecidedError{lockerr.StoreError{Err: err}})
	}
	return lockerr.FromStore(err)
}

// undecidedError does not match ErrUnknown, which tells the caller that a retry cannot help.
type undecidedError struct{ lockerr.StoreError }

func (e *undecidedError) Is(target error) bool {
	return target != driver.ErrUnknown && e.StoreError.Is(target)
}

// releaseLost passes a lost hold to the reaper, because the store may still have it.
//
// A store that has reported the loss is within reach, and may keep the lock closed until the
// release. The caller then waits for the first attempt, because its process may exit next.
func (h *hold) releaseLost(loss error, now time.Time) {
	h.setPhase(releaseDone)
	p := h.newPendingRelease(func(driver.Released) {}) // the hold is reported as lost instead
	tried, setTried := context.WithCancel(h.engine.tasks.ctx)
	defer setTried()
	p.release = func(ctx context.Context, request driver.Hold) (driver.Released, error) {
		defer setTried()
		return h.engine.store.Release(ctx, request)
	}
	h.engine.reaper.add(time.Now(), p)
	if errors.Is(loss, driver.ErrGone) {
		backoff.Sleep(tried, min(unlockLimit.Duration, h.remaining(now)))
	}
	h.emit(Released, loss)
	h.untrack(driver.Released{})
}

// discard passes a hold that never reached a caller to the reaper.
func (h *hold) discard() { h.discardThen(func() {}) }

// discardThen is like discard, and calls confirmed if the store confirms the release.
func (h *hold) discardThen(confirmed func()) {
	h.mu.Lock()
	h.cause, h.release.phase = lockerr.ErrNotHeld, releaseDone
	h.mu.Unlock()
	p := h.newPendingRelease(func(r driver.Released) {
		h.emit(ReleasedInBackground, nil)
		h.untrack(r)
		confirmed()
	})
	p.minHoldEnd = time.Time{} // no work was done under the lock
	h.engine.reaper.add(time.Now(), p)
}

// newPendingRelease lasts for a whole TTL. The store can keep the hold beyond its known expiry,
// because a session has survived or a renewal has got no reply.
func (h *hold) newPendingRelease(onReply func(driver.Released)) *pendingRelease {
	return &pendingRelease{
		record:     h.record,
		values:     h.values,
		strayUntil: *cmp.Or(h.strayUntil, new(time.Time)),
		expiry:     clock.Later(h.expiry(), time.Now().Add(h.cfg.TTL)),
		minHoldEnd: h.engine.clock.ToSystem(h.granted.Add(h.cfg.MinHold)),
		onReply:    onReply,
	}
}

// newStrayRelease is for what a stray request acquires after h has ended. It has no token, so that the
// store does not take it for the end of h, which may have a successor by then.
func (h *hold) newStrayRelease(onReply func(driver.Released)) *pendingRelease {
	p := h.newPendingRelease(onReply)
	p.record.Token = 0
	return p
}

// noteReport records that the store has reported a loss or a revocation. The hold's cause
// omits one that comes during the release.
func (h *hold) noteReport() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.release.reported = true
}

func (h *hold) setPhase(p releasePhase) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.release.phase = p
}
