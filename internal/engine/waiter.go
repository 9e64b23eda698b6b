package engine

import (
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
	due    time.Time     // the deadline of the caller's context, or zero
	until  time.Time     // the end of the caller's wait, or zero
	ready  chan struct{} // receives one value when result is set
	result result

	prev, next *waiter
	queued     bool

	brief        bool   // it takes no ticket; see isBrief
	failIfFull   bool   // see WaitLimits
	firstOutcome uint64 // the value of queue.outcomes once its first attempt is complete
	overdue      bool   // its deadline has passed, so the next outcome ends its wait
	blocked      func() // see WaitLimits; nil unless it is still to be called

	recovery  *lockerr.Recovery // its first, or nil; see extendWaitLocked
	extraWait time.Duration     // the time that is still to be added to its deadline
}

type result struct {
	hold *hold
	err  error
}

func (e *Engine) newWaiter(ctx context.Context, name string, cfg HoldConfig, limits WaitLimits) *waiter {
	w, _ := e.waiters.Get().(*waiter)
	if w == nil {
		w = &waiter{ready: make(chan struct{}, 1)}
	}
	w.cfg, w.values, w.since, w.failIfFull = cfg, valuesOf(ctx), time.Now(), limits.FailIfFull
	w.due, _ = ctx.Deadline()
	w.until = lockerr.FirstDue(w.due, limits.Deadline)
	// A call that ends with its first reply would only have to remove its ticket again.
	endsAtOnce := !limits.Deadline.IsZero() && limits.Deadline.Sub(w.since) < time.Microsecond
	w.brief = limits.oneAttempt || endsAtOnce || e.brief.isBrief(ctx, name, limits, w.since)
	return w
}

// recycleWaiter makes w available for another call. Its caller must have received a hold from
// its own request, because an acquisition in another goroutine may still be reading w.
func (e *Engine) recycleWaiter(w *waiter) {
	*w = waiter{ready: w.ready}
	e.waiters.Put(w)
}

// enqueue adds a waiter. If inline is set and the queue needs an acquisition, enqueue
// reports that the caller must run it.
func (s *queueSet) enqueue(ctx context.Context, key Key, cfg HoldConfig, limits WaitLimits, inline bool) (w *waiter, mustRun bool, err error) {
	w = s.engine.newWaiter(ctx, key.Name, cfg, limits)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, false, driver.ErrClosed
	}
	if limits.MaxWaiters > 0 && s.countWaitersLocked(key) >= limits.MaxWaiters {
		return nil, false, &HeldError{Cause: lockerr.ErrTooManyWaiters}
	}
	var q *queue
	if cfg.Fair {
		q = s.addFairQueueLocked(key)
	} else {
		q = s.getLocked(queueKey{Key: key})
	}
	q.arrivals++
	w.queue, w.number, w.firstOutcome = q, q.arrivals, q.firstOutcomeLocked()
	q.waiters.push(w)
	w.joinRecoveryLocked()
	if limits.Blocked != nil && q.outcomes >= w.firstOutcome {
		limits.Blocked()
	} else if limits.Blocked != nil {
		w.blocked, q.awaited = limits.Blocked, true
	}
	if inline && q.needsAcquisitionLocked() {
		q.acquiring = true
		return w, true, nil
	}
	s.maybeAcquireLocked(q)
	return w, false, nil
}

func (s *queueSet) countWaitersLocked(key Key) int {
	n := 0
	if g := s.fairGroups[key]; g != nil {
		n = g.calls
	}
	if q := s.byKey[queueKey{Key: key}]; q != nil {
		n += q.waiters.len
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
	if w.queued {
		w.queue.waiters.remove(w)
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
	w.ready <- struct{}{}
}
