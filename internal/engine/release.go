package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// releaseState is the progress of one hold's release. It is guarded by hold.mu.
type releaseState struct {
	phase       releasePhase
	by          *Handle          // the handle whose Unlock sent the release
	reaperReply *driver.Released // the reply that the reaper got after Unlock failed
}

type releasePhase uint8

const (
	releaseNotSent releasePhase = iota
	releaseInFlight
	releaseUnconfirmed // Unlock may be called again
	releaseDone        // confirmed, or left to the reaper
)

const unlockTimeout = 3 * time.Second

// Unlock ends the handle. Unlocking the last handle releases the hold in the store, or
// passes it to a waiter. Unlocking the last writer of a Write hold downgrades it.
func (hd *Handle) Unlock() error {
	h := hd.hold
	hasSuccessor := h.engine.queues.hasSuccessor(h)
	now := h.engine.clock.Now()
	h.mu.Lock()
	retry := hd == h.release.by && h.release.phase == releaseUnconfirmed
	if hd.unlocked && !retry {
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
	if last && !pass {
		if h.cause == nil {
			h.cause = lockerr.ErrNotHeld
		}
		h.turn.brief = now.Sub(h.granted)-h.turn.start < handoffWindow
		h.release.phase, h.release.by = releaseInFlight, hd
		h.renewal.failExtensions(lockerr.ErrNotHeld)
	}
	h.mu.Unlock()
	after.run()
	switch {
	case pass:
		h.emit(Released, nil)
		if !h.engine.queues.pass(h, now) {
			h.discard()
		}
	case last && loss != nil && !retry:
		h.releaseLost(loss)
	case last:
		return h.releaseNow(retry)
	case downgrade:
		return h.downgradeOnUnlock()
	}
	return loss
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
func (h *hold) releaseNow(retry bool) error {
	mayStray := !h.strayUntil.IsZero() && h.strayUntil.After(time.Now())
	reply, err := h.sendRelease(retry)
	if err != nil {
		h.setPhase(releaseUnconfirmed)
	} else {
		h.setPhase(releaseDone)
	}
	switch {
	case err != nil && !retry:
		h.engine.reaper.add(time.Now(), h.newPendingRelease(h.saveReaperReply))
	case mayStray:
		h.engine.reaper.add(time.Now().Add(minRecheckDelay), h.newPendingRelease(nil))
	}
	err = h.unlockError(reply, err, retry)
	h.emit(Released, err)
	h.untrack(reply)
	return err
}

// sendRelease sends one release request, even if the caller's context is done. The
// first one does not wait past the hold's deadline.
func (h *hold) sendRelease(retry bool) (reply driver.Released, err error) {
	e := h.engine
	h.mu.Lock()
	saved, deadline := h.release.reaperReply, h.validity.deadline
	h.mu.Unlock()
	if saved != nil {
		return *saved, nil
	}
	now := e.clock.Now()
	request := h.record
	request.Rest = max(0, h.cfg.MinHold-now.Sub(h.granted))
	timeout := unlockTimeout
	if !retry {
		timeout = min(timeout, deadline.Sub(now))
	}
	ran := e.tasks.run(func() {
		ctx := e.timers.WithTimeout(h.values, timeout)
		defer ctx.Stop()
		reply, err = e.store.Release(ctx, request)
		err = explainTimeout(err, ctx.Err(), timeout, "")
	})
	if !ran {
		err = driver.ErrClosed
	}
	return reply, err
}

// unlockError interprets the outcome of a release request.
//
// If the first release finds no hold, the lock was lost. If a retry finds none, the
// first release may have succeeded. An unchanged token then shows that no other owner
// with a token has acquired the lock since.
func (h *hold) unlockError(reply driver.Released, err error, retry bool) error {
	switch {
	case errors.Is(err, driver.ErrUnknown):
		return fmt.Errorf("%w: the release was not confirmed, so the lock may stay held until it expires: %v", driver.ErrUnavailable, err)
	case err != nil:
		return lockerr.FromStore(err)
	case !reply.Freed && !retry:
		return errGone
	case !reply.Freed && reply.Token != h.record.Token:
		return driver.ErrUnknown
	}
	return nil
}

// releaseLost passes a lost hold to the reaper, because the store may still have it.
func (h *hold) releaseLost(loss error) {
	h.setPhase(releaseDone)
	noEvent := func(driver.Released) {} // the hold is reported as lost instead
	h.engine.reaper.add(time.Now(), h.newPendingRelease(noEvent))
	h.emit(Released, loss)
	h.untrack(driver.Released{})
}

// discard passes a hold that never reached a caller to the reaper.
func (h *hold) discard() {
	h.mu.Lock()
	h.cause, h.release.phase = lockerr.ErrNotHeld, releaseDone
	h.mu.Unlock()
	p := h.newPendingRelease(func(r driver.Released) {
		h.emit(ReleasedInBackground, nil)
		h.untrack(r)
	})
	p.minHoldEnd = time.Time{} // no work was done under the lock
	h.engine.reaper.add(time.Now(), p)
}

func (h *hold) newPendingRelease(onReply func(driver.Released)) *pendingRelease {
	return &pendingRelease{
		record:     h.record,
		values:     h.values,
		strayUntil: h.strayUntil,
		expiry:     h.expiry(),
		minHoldEnd: h.engine.clock.ToSystem(h.granted.Add(h.cfg.MinHold)),
		onReply:    onReply,
	}
}

func (h *hold) setPhase(p releasePhase) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.release.phase = p
}

// saveReaperReply keeps the reaper's reply for a repeated Unlock.
func (h *hold) saveReaperReply(r driver.Released) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.release.reaperReply == nil {
		h.release.reaperReply = &r
	}
}
