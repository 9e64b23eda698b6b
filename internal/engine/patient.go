package engine

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// A slow store and a dead connection look alike, but one needs patience and the other a new
// request. If the store allows it, a renewal is therefore patient: it waits until the deadline,
// and requests with the usual timeout follow beside it while its reply is overdue.

// planRenewal returns how to send the renewal that is due.
func (h *hold) planRenewal(now time.Time) dueRenewal {
	h.mu.Lock()
	defer h.mu.Unlock()
	r, timeout := &h.renewal, h.cfg.requestTimeout(h.engine.timeout)
	plan := renewalPlan{timeout: timeout, limit: timeout}
	failed := r.retry != nil && r.retry.failures > 0
	urgent := failed && !h.cfg.NoRenew && now.After(h.validity.renewAt) // extensions must wait
	switch {
	case r.overdue != nil && !failed:
		plan.limit /= 4 // A store drops its dead connections only after a timeout.
	case r.overdue != nil, len(r.extensions) > 0 && !urgent:
	case h.engine.renewer.maxPatient > 0:
		plan.patient = true
	case failed && r.retry.failures%2 == 1 && h.validity.deadline.Sub(now) > 4*timeout:
		plan.limit *= 2 // Without overlap, every other attempt allows for a slow store.
	}
	due := dueRenewal{attempt: &renewalAttempt{hold: h}, plan: plan}
	if r.overdue != nil {
		r.beside = due.attempt
	}
	if plan.patient && (r.slow || failed) {
		due.waitsUntil = now.Add(h.validity.deadline.Sub(now) / 3)
	}
	return due
}

// markOverdue lets further requests start beside a, unless that is settled.
func (h *hold) markOverdue(a *renewalAttempt, superseded chan<- struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if a.settled || a.superseded != nil {
		return
	}
	now, r := h.engine.clock.Now(), &h.renewal
	a.superseded, r.overdue, r.inFlight, r.slow = superseded, a, false, true
	retry := renewalRetry{at: now}
	if r.retry != nil {
		retry.err = r.retry.err
	}
	r.retry = &retry
	h.scheduleLocked(now)
}

// RenewsSlowly reports whether the hold depends on patient renewals. Another request would then
// probably time out, and could cost them their connection.
func (hd *Handle) RenewsSlowly() bool {
	hd.hold.mu.Lock()
	defer hd.hold.mu.Unlock()
	return hd.hold.renewal.slow
}

// isNeeded reports whether the reply to a can still matter.
func (a *renewalAttempt) isNeeded() bool {
	a.hold.mu.Lock()
	defer a.hold.mu.Unlock()
	return !a.settled && a.hold.cause == nil
}

// settle records that a has a reply. It reports whether another attempt has succeeded first.
func (r *renewalState) settle(a *renewalAttempt, succeeded bool) (outdated bool) {
	switch {
	case a.settled:
		return true
	case a != r.overdue:
		r.inFlight, r.beside = false, nil
	case succeeded && r.beside != nil: // The next renewal must not wait for its timeout.
		r.beside.settled = true
		r.inFlight, r.beside, r.overdue = false, nil, nil
	default:
		r.overdue = nil
	}
	if a.settled = true; succeeded {
		r.slow = a.superseded != nil
		r.supersedeOverdue()
	}
	return false
}

// supersedeOverdue lets the overdue attempt be canceled, if there is one.
func (r *renewalState) supersedeOverdue() {
	if a := r.overdue; a != nil {
		a.settled, r.overdue = true, nil
		task.Signal(a.superseded)
	}
}

// supervise returns when a patient batch has ended or is no longer needed. Whenever the batch has had
// no reply for the given time, it calls overdue and lets other requests for its holds start.
func supervise(ctx context.Context, attempts []*renewalAttempt, silence time.Duration, replied <-chan struct{}, overdue func()) {
	timer := time.NewTimer(silence)
	defer timer.Stop()
	superseded := make(chan struct{}, 1)
	for {
		select {
		case <-ctx.Done():
			return
		case <-replied:
			timer.Reset(silence)
			continue
		case <-timer.C:
			overdue()
			for _, a := range attempts {
				a.hold.markOverdue(a, superseded)
			}
			timer.Reset(silence)
		case <-superseded:
		}
		for len(attempts) > 0 && !attempts[0].isNeeded() {
			attempts = attempts[1:]
		}
		if len(attempts) == 0 {
			return
		}
	}
}
