package engine

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/engine/pacer"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// storeStatus is the outcome of a queue's recent requests. It decides when a waiter
// gives up, and with which error.
type storeStatus struct {
	busy         *driver.Busy // the last reply, if the lock was held
	busyAt       time.Time
	pendingSince time.Time         // when the first request since the last grant or Busy was sent
	err          error             // the last error since then
	fullSince    time.Time         // when the store became full; zero unless err is ErrFull
	recovery     *lockerr.Recovery // nil unless err is its refusal
	slot         *pacer.Slot       // nil unless the next request waits in line
	admitted     *pacer.Slot       // nil unless the request in flight has waited in line
	current      bool              // the acquisition waits because of busy or err, and knows of no change
}

// fullPatience is how long a full store is retried by default. It covers a brief peak
// in memory use.
const fullPatience = 500 * time.Millisecond

// recordSend records that a request is about to be sent, and returns q.arrivals.
func (s *queueSet) recordSend(q *queue) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status.beginRequest()
	return q.arrivals
}

func (status *storeStatus) beginRequest() {
	status.current = false
	if status.pendingSince.IsZero() {
		status.pendingSince = time.Now()
	}
}

func (s *queueSet) recordBusy(q *queue, busy *driver.Busy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{busy: busy, busyAt: time.Now(), current: true}
	q.fairness.RecordBusy()
	s.advanceFairLocked(q)
	q.recordOutcomeLocked()
}

func (s *queueSet) recordFailure(q *queue, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status.err, q.status.current = err, true
	q.status.admitted = nil
	if errors.Is(err, lockerr.ErrContended) { // Patience is for outages.
		q.status.pendingSince = time.Now()
	}
	switch {
	case !errors.Is(err, driver.ErrFull):
		q.status.fullSince = time.Time{}
	case q.status.fullSince.IsZero():
		q.status.fullSince = time.Now()
	case time.Since(q.status.fullSince) >= fullPatience:
		q.forEachLocked(func(w *waiter) {
			if w.failIfFull {
				w.failLocked(err)
			}
		})
	}
	s.advanceFairLocked(q)
	q.recordOutcomeLocked()
}

// recordOutcomeLocked completes the first attempt of all waiters, who share the queue's
// requests, and fails those that waited only for that.
func (q *queue) recordOutcomeLocked() {
	q.outcomes++
	if !q.overdue && !q.awaited {
		return
	}
	q.overdue, q.awaited = false, false
	q.forEachLocked(func(w *waiter) {
		if w.blocked != nil {
			w.blocked()
			w.blocked = nil
		}
		if w.overdue {
			w.failLocked(w.obstacleLocked(context.DeadlineExceeded))
		}
	})
}

// firstOutcomeLocked returns the outcome that counts as a new waiter's first attempt.
// That is the latest one if it still applies, and otherwise the next.
func (q *queue) firstOutcomeLocked() uint64 {
	if q.held != nil || q.status.current {
		return q.outcomes
	}
	return q.outcomes + 1
}

// expire fails w, whose deadline has passed, as soon as its first attempt is complete.
// The request's timeout bounds the delay.
func (s *queueSet) expire(w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch err := w.obstacleLocked(context.DeadlineExceeded); {
	case !w.queued: // it has its result
	case err != nil && (w.queue.outcomes >= w.firstOutcome || w.queue.backlogOf != nil):
		w.failLocked(err)
		s.maybeRemoveLocked(w.queue)
	default:
		w.overdue, w.queue.overdue = true, true
		s.engine.pacer.Prioritize(w.queue.key.Name, w.since)
	}
}

// patienceLeft returns how much longer w tolerates an unavailable store, or w's error
// if that time is up.
func (s *queueSet) patienceLeft(w *waiter, patience time.Duration) (time.Duration, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := &w.queue.status
	status.discountLineLocked()
	if status.pendingSince.IsZero() {
		return patience, nil
	}
	since := status.pendingSince.Add(status.behindOthersLocked())
	if left := patience - time.Since(clock.Later(since, w.since)); left > 0 {
		return left, nil
	}
	limit := lockerr.Limit{Duration: patience, Setting: lockerr.PatienceSetting}
	if status.err != nil {
		return 0, limit.GaveUp(status.err)
	}
	return 0, &lockerr.NoReplyError{Limit: limit, Err: driver.ErrUnavailable}
}

// cancelError returns the error for a waiter whose context ended with ctxErr.
func (s *queueSet) cancelError(w *waiter, ctxErr error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := w.obstacleLocked(ctxErr); err != nil {
		return err
	}
	return ctxErr
}

// obstacleLocked returns the store error or the holder that keeps w waiting, or nil if
// none is known. The error also matches cause, the reason that w gives up.
func (w *waiter) obstacleLocked(cause error) error {
	var held *HeldError
	switch q := w.queue; {
	case q.status.err != nil:
		return lockerr.WithContextError(q.status.err, cause)
	case q.held != nil:
		held = q.held.heldError(cause)
	case q.status.busy != nil:
		held = busyError(q.key.Kind, q.status.busy, q.status.busyAt, cause)
	case q.backlogOf != nil && q.backlogOf.busy != nil:
		held = busyError(q.key.Kind, q.backlogOf.busy, q.backlogOf.busyAt, cause)
	default:
		return nil
	}
	held.Waited = time.Since(w.since)
	return held
}
