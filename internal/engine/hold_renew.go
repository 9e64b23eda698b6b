package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// renewalState is the progress of one hold's renewal. It is guarded by hold.mu.
//
// A slow store and a dead connection look alike. A patient request therefore waits for its reply
// until the hold's deadline. It is overdue once the usual timeout has passed, and ordinary
// requests are then sent beside it; see patient.go.
type renewalState struct {
	inFlight   bool            // a request is waiting to be sent, or was sent and is not overdue
	slow       bool            // the latest patient request became overdue
	beside     *renewalAttempt // the ordinary attempt that is in flight beside the overdue one
	overdue    *renewalAttempt // the patient attempt that still has no reply, or nil
	retry      *renewalRetry   // nil unless the latest renewal must be repeated
	extensions []*extension
}

// A renewalAttempt is one hold's part of a request. It is guarded by hold.mu.
type renewalAttempt struct {
	hold      *hold
	deadline  time.Time // the hold's deadline when the request was sent
	checkOnly bool      // the request does not prolong the hold
	settled   bool      // this attempt has its reply, or a later attempt has succeeded

	superseded chan<- struct{} // tells an overdue attempt that its reply is no longer needed
}

// A renewalRetry is the plan to repeat a renewal. Its time replaces validity.renewAt.
type renewalRetry struct {
	at       time.Time
	failures int   // the number of consecutive renewals that have failed
	err      error // the error of the latest failure
}

// scheduleLocked sets the hold's timer to its next renewal or its end.
func (h *hold) scheduleLocked(now time.Time) {
	if h.untracked {
		return
	}
	at, _ := h.endsAtLocked()
	if h.cause != nil {
		at = h.validity.deadline
	}
	if due, ok := h.nextRenewalLocked(); ok && due.Before(at) {
		at = due
	}
	h.lag.set(now.Sub(h.granted), at.Sub(h.granted))
	h.engine.renewer.timers.Set(&h.timer, at, h.suspendPoll())
}

// nextRenewalLocked returns when to send the next renewal, if there is to be one.
func (h *hold) nextRenewalLocked() (time.Time, bool) {
	switch {
	case h.cause != nil || h.renewal.inFlight:
		return time.Time{}, false
	case len(h.renewal.extensions) > 0 && h.renewal.overdue == nil:
		return h.renewal.extensions[0].notBefore, true
	case h.cfg.NoRenew && !h.awaitsSessionLocked():
		return time.Time{}, false
	case h.renewal.retry != nil:
		return h.renewal.retry.at, true
	}
	return h.validity.renewAt, true
}

// suspendPoll returns how often to check for a suspend. It is half of the margin,
// because the store may grant the lock again once the whole margin has passed.
func (h *hold) suspendPoll() time.Duration {
	if !h.engine.clock.CountsSuspend() {
		return 0
	}
	timing := h.timing()
	return max(timing.margin(timing.TTL, 0)/2, 50*time.Millisecond)
}

// onTimer ends the hold if its time is up, and sets the next timer. It reports whether
// a renewal is due within window, in which case the caller must send one.
func (h *hold) onTimer(now time.Time, window time.Duration) bool {
	h.mu.Lock()
	after := h.endIfDueLocked(now)
	after = append(after, h.reportLeaksLocked()...)
	after = append(after, h.reportLossLocked()...)
	pastDeadline := !now.Before(h.validity.deadline)
	due, ok := h.nextRenewalLocked()
	if h.renewal.retry != nil {
		window = 0 // A retry is not sent early to join a batch.
	}
	renew := ok && !pastDeadline && !due.After(now.Add(window))
	h.renewal.inFlight = h.renewal.inFlight || renew
	if !pastDeadline {
		h.scheduleLocked(now)
	}
	h.mu.Unlock()
	after.run()
	if pastDeadline {
		h.untrack(driver.Released{})
	}
	return renew
}

// startRenewal returns the request that renews h. The request also serves pending calls of
// Extend, unless it is patient or follows an overdue one. startRenewal returns false if the hold
// has ended or was renewed while the attempt waited to be sent.
func (h *hold) startRenewal(a *renewalAttempt, plan renewalPlan) (driver.Hold, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cause != nil || a.settled {
		return driver.Hold{}, false
	}
	request, extensions := h.record, h.renewal.extensions
	if plan.patient || h.renewal.overdue != nil {
		extensions = nil
	}
	now := h.engine.clock.Now()
	a.deadline = h.validity.deadline
	a.checkOnly = len(extensions) == 0 && !h.cfg.NoRenew && h.cfg.checkSuffices(h.validity.expiry.Sub(now))
	switch {
	case a.checkOnly:
		request.TTL = h.cfg.BaseTTL
	case h.cfg.NoRenew: // The session has confirmed only a part of the TTL, so ask for the rest.
		request.TTL = max(h.ttlEnd().Sub(now), h.engine.profile.MinTTL)
	}
	for _, ext := range extensions {
		request.TTL, ext.sent = max(request.TTL, ext.ttl), true
	}
	return request, true
}

// onRenewReply applies the store's reply to a renewal.
func (h *hold) onRenewReply(a *renewalAttempt, v driver.Validity, suspended time.Duration, err error) {
	h.mu.Lock()
	now := h.engine.clock.Now()
	outdated := h.renewal.settle(a, err == nil)
	var after callbacks
	switch {
	case h.cause != nil: // a renewal that races with Unlock must not report a loss
	case outdated && endCause(err) == nil: // another attempt has succeeded meanwhile
	case err == nil:
		after = h.renewedLocked(now, h.cfg.validity(v, suspended), a.checkOnly)
	case endCause(err) != nil:
		after = h.endLocked(endCause(err))
	default:
		after = h.retryRenewalLocked(now, lockerr.FromStore(err))
	}
	after = append(after, h.reportLossLocked()...)
	h.scheduleLocked(now)
	h.mu.Unlock()
	after.run()
}

// renewedLocked applies a confirmed renewal. The deadline never moves back, because an
// earlier extension may reach further. If the process was paused, even the new deadline
// may have passed.
func (h *hold) renewedLocked(now time.Time, v validity, checkOnly bool) callbacks {
	if checkOnly {
		v.deadline, v.expiry = h.validity.deadline, h.validity.expiry
	}
	late := now.Sub(h.validity.renewAt) > h.timing().TTL/3
	h.validity = validity{
		deadline:  clock.Later(h.validity.deadline, v.deadline),
		expiry:    clock.Later(h.validity.expiry, v.expiry),
		renewAt:   clock.Later(h.validity.renewAt, v.renewAt),
		skew:      v.skew,
		suspended: v.suspended,
	}
	if after := h.endIfDueLocked(now); h.cause != nil {
		return after
	}
	h.renewal.retry, h.lag = nil, timerLag{}
	if !h.validity.renewAt.After(now) { // A session without a newer heartbeat would cause a busy loop.
		h.renewal.retry = &renewalRetry{at: now.Add(h.timing().maxRetryDelay())}
	}
	h.completeExtensionsLocked()
	if !late || h.cfg.NoRenew {
		return nil
	}
	return h.emitLaterLocked(RenewedLate, nil)
}

// retryRenewalLocked plans a retry after an error that does not prove a loss.
func (h *hold) retryRenewalLocked(now time.Time, err error) callbacks {
	if after := h.endIfDueLocked(now); h.cause != nil {
		return after // The hold ended before this error arrived, so the error is not its cause.
	}
	failures := 1
	if h.renewal.retry != nil {
		failures += h.renewal.retry.failures
	}
	delay := min(backoff.Delay(failures), h.timing().maxRetryDelay())
	delay = max(delay, min(lockerr.RetryAfter(err), h.validity.deadline.Sub(now)/2))
	h.renewal.retry = &renewalRetry{at: now.Add(delay), failures: failures, err: err}
	h.renewal.retryExtensions(err, now.Add(delay))
	return h.emitLaterLocked(RenewalFailed, err)
}
