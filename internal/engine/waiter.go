package engine

import (
	"container/list"
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// waiter is one call of Lock.
type waiter struct {
	queue  *queue
	number uint64 // in order of arrival, from 1
	cfg    HoldConfig
	values context.Context // the caller's context without its cancellation
	since  time.Time
	elem   *list.Element // nil once dequeued
	ready  chan struct{} // closed when result is set
	result result

	failIfFull   bool   // see WaitLimits
	firstOutcome uint64 // the value of queue.outcomes once its first attempt is complete
	overdue      bool   // its deadline has passed, so the next outcome ends its wait
}

type result struct {
	hold *hold
	err  error
}

// enqueue adds a waiter. If inline is set and the queue needs an acquisition, enqueue
// returns one, which the caller must run.
func (s *queueSet) enqueue(ctx context.Context, key Key, cfg HoldConfig, limits WaitLimits, inline bool) (*waiter, *acquisition, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, nil, driver.ErrClosed
	}
	if limits.MaxWaiters > 0 && s.countWaitersLocked(key) >= limits.MaxWaiters {
		return nil, nil, &HeldError{Cause: lockerr.ErrTooManyWaiters}
	}
	var q *queue
	if cfg.Fair {
		q = s.addFairQueueLocked(key)
	} else {
		q = s.getLocked(queueKey{Key: key})
	}
	q.arrivals++
	w := &waiter{
		queue: q, number: q.arrivals, cfg: cfg, values: valuesOf(ctx), since: time.Now(), ready: make(chan struct{}),
		failIfFull: limits.FailIfFull, firstOutcome: q.firstOutcomeLocked(),
	}
	w.elem = q.waiters.PushBack(w)
	if inline && q.needsAcquisitionLocked() {
		q.acquiring = true
		return w, &acquisition{engine: s.engine, queue: q, callerWaiter: w}, nil
	}
	s.maybeAcquireLocked(q)
	return w, nil, nil
}

func (s *queueSet) countWaitersLocked(key Key) int {
	n := 0
	if g := s.fairGroups[key]; g != nil {
		n = g.calls
	}
	if q := s.byKey[queueKey{Key: key}]; q != nil {
		n += q.waiters.Len()
	}
	return n
}

// cancel removes w and releases a grant that was delivered to it at the same time.
func (s *queueSet) cancel(w *waiter) {
	q := w.queue
	s.mu.Lock()
	w.dequeueLocked()
	q.stopIfEmptyLocked()
	s.maybeRemoveLocked(q)
	s.mu.Unlock()
	select {
	case <-w.ready:
		if r := w.result; r.hold != nil {
			r.hold.discard()
		}
	default:
	}
}

// dequeue removes a canceled waiter early, so that no further request is sent for it.
func (s *queueSet) dequeue(w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.dequeueLocked()
}

func (w *waiter) dequeueLocked() {
	if w.elem != nil {
		w.queue.waiters.Remove(w.elem)
		w.elem = nil
	}
}

// failLocked ends the wait of a queued waiter with err.
func (w *waiter) failLocked(err error) {
	w.dequeueLocked()
	w.queue.stopIfEmptyLocked()
	w.wake(result{err: err})
}

// wake gives a dequeued waiter its result.
func (w *waiter) wake(r result) {
	w.result = r
	close(w.ready)
}
