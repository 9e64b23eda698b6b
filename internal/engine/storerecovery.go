package engine

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A store that may have lost holds can refuse all grants for a moment, in which their holders
// return; see lockerr.Recovery. That is no outage and says nothing about the lock, so a call
// waits for its first recovery beyond its limits. Later ones count as failures, or a store that
// keeps losing its data would keep a call forever.

// reportRecovery tells the observer why a call waits, once for each recovery.
func (e *Engine) reportRecovery(values context.Context, key Key, refusal error) {
	if id := lockerr.RecoveryOf(refusal).ID; e.reportedRecovery.Swap(id) != id {
		e.emit(values, Event{Kind: AcquireFailed, Name: key.Name, LockKind: key.Kind, Err: refusal})
	}
}

// recordRecovery records err, the refusal of r.
func (s *queueSet) recordRecovery(q *queue, err error, r *lockerr.Recovery) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{err: err, pendingSince: q.status.pendingSince, recovery: r}
	q.forEachLocked(func(w *waiter) {
		switch {
		case w.extendWaitLocked(r):
			q.status.pendingSince = r.End
		case w.overdue:
			w.failLocked(w.obstacleLocked(context.DeadlineExceeded))
		default:
			w.firstOutcome = q.outcomes // It need not wait for another attempt.
		}
	})
	if !q.sending {
		return
	}
	// The calls in the backlog stay there, which keeps their order.
	g := s.fairGroups[q.key.Key]
	g.busy, g.recovery = nil, r
	for _, next := range g.backlog {
		next.forEachLocked(func(w *waiter) { w.extendWaitLocked(r) })
	}
}

// extendWaitLocked moves the deadline of w by the rest of a recovery, and gives it an attempt after
// that. It reports false if w has waited for an earlier recovery.
func (w *waiter) extendWaitLocked(r *lockerr.Recovery) bool {
	from := time.Now()
	if w.recovery != nil {
		if w.recovery.ID != r.ID {
			return false
		}
		from = clock.Later(from, w.recovery.End)
	}
	w.recovery, w.extraWait = r, w.extraWait+max(r.End.Sub(from), 0)
	w.firstOutcome = w.queue.outcomes + 1
	return true
}

// joinRecoveryLocked extends the wait of a new waiter if its queue is waiting for a recovery.
func (w *waiter) joinRecoveryLocked() {
	r := w.queue.status.recovery
	if g := w.queue.backlogOf; g != nil {
		r = g.recovery
	}
	if r != nil && r.End.After(w.since) {
		w.extendWaitLocked(r)
	}
}

// takeExtraWait adds the extra time of w to a deadline. It does so only once, and
// reports whether it did.
func (s *queueSet) takeExtraWait(w *waiter, deadline *time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	extraWait := w.extraWait
	w.extraWait = 0
	*deadline = deadline.Add(extraWait)
	return extraWait > 0
}

// afterRecovery repeats the request of a TryLock that a recovery has refused with err, unless it
// has already waited for another. It leaves the refusal for a caller whose context ends meanwhile.
func (r *requester) afterRecovery(ctx, caller context.Context, err error, refusal *atomic.Pointer[error]) (h *hold, _ error) {
	for rec := lockerr.RecoveryOf(err); rec != nil; rec = lockerr.RecoveryOf(err) {
		if r.recovery != nil && r.recovery.ID != rec.ID {
			break
		}
		r.recovery, r.retrying = rec, false
		refusal.Store(new(err))
		r.engine.reportRecovery(r.values, r.key, err)
		timer := time.NewTimer(time.Until(rec.End))
		select {
		case <-timer.C:
		case <-ctx.Done():
			return nil, err
		case <-r.engine.tasks.open.Done():
			return nil, driver.ErrClosed
		}
		h, err = r.send(r.values, caller, false)
	}
	return h, err
}
