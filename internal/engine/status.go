package engine

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// storeStatus is the outcome of a queue's recent requests. It decides when a waiter's
// Patience runs out and which error a waiter gets when it gives up.
type storeStatus struct {
	busy         *driver.Busy // the last reply, if the lock was held
	busyAt       time.Time
	pendingSince time.Time // when the first request since the last grant or Busy was sent
	err          error     // the last error since then
}

func (s *queueSet) recordSend(q *queue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.status.pendingSince.IsZero() {
		q.status.pendingSince = time.Now()
	}
}

func (s *queueSet) recordBusy(q *queue, busy *driver.Busy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{busy: busy, busyAt: time.Now()}
	q.fairness.recordBusy()
}

func (s *queueSet) recordFailure(q *queue, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status.err = err
}

// patienceLeft returns how much longer w tolerates an unavailable store.
func (s *queueSet) patienceLeft(w *waiter, patience time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := w.queue.status.pendingSince
	if since.IsZero() {
		return patience
	}
	return max(0, patience-time.Since(clock.Later(since, w.since)))
}

// waitError returns the error for a waiter that gives up because of cause.
func (s *queueSet) waitError(w *waiter, cause error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := w.queue
	var held *HeldError
	switch {
	case errors.Is(cause, driver.ErrUnavailable):
		if q.status.err != nil {
			return q.status.err
		}
		return cause
	case q.status.err != nil:
		return lockerr.WithContextError(q.status.err, cause)
	case q.held != nil:
		held = q.held.heldError(cause)
	case q.status.busy != nil:
		held = busyError(q.status.busy, q.status.busyAt, cause)
	default:
		return cause
	}
	held.Waited = time.Since(w.since)
	return held
}
