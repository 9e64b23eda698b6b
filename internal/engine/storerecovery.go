package engine

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A store that may have lost holds can refuse all grants for a moment, in which their holders
// return; see lockerr.Recovering. That is no outage and says nothing about the lock, so a call
// waits for its first recovery beyond its limits. Later ones count as failures, or a store that
// keeps losing its data would keep a call forever.

// recordRecovery records a refusal that lasts until end.
func (s *queueSet) recordRecovery(q *queue, err error, end time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{err: err, pendingSince: q.status.pendingSince, recoveryEnd: end}
	q.forEachLocked(func(w *waiter) {
		switch {
		case w.excuseLocked(end):
			q.status.pendingSince = end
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
	g.busy, g.recoveryEnd = nil, end
	for _, next := range g.backlog {
		next.forEachLocked(func(w *waiter) { w.excuseLocked(end) })
	}
}

// excuseLocked moves the deadline of w by the rest of a recovery, and gives it an attempt after
// that. It reports false if w has waited for an earlier recovery.
func (w *waiter) excuseLocked(end time.Time) bool {
	if w.excusedUntil.IsZero() {
		w.excusedUntil, w.excused = end, time.Until(end)
		w.firstOutcome = w.queue.outcomes + 1
	}
	return w.excusedUntil.Equal(end)
}

// joinRecoveryLocked excuses a new waiter if its queue is waiting for a recovery.
func (w *waiter) joinRecoveryLocked() {
	end := w.queue.status.recoveryEnd
	if g := w.queue.backlogOf; g != nil {
		end = g.recoveryEnd
	}
	if end.After(w.since) {
		w.excuseLocked(end)
	}
}

// takeExcuse adds the time for which w was excused to a deadline. It does so only once, and
// reports whether it did.
func (s *queueSet) takeExcuse(w *waiter, deadline *time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	excused := w.excused
	w.excused = 0
	*deadline = deadline.Add(excused)
	return excused > 0
}

// afterRecovery repeats the request of a TryLock that a recovery has refused with err, unless it
// has already waited for one.
func (r *requester) afterRecovery(ctx, caller context.Context, err error) (*hold, error) {
	end := lockerr.RecoveryEnd(err)
	if end.IsZero() || r.excused {
		return nil, err
	}
	r.excused, r.retrying = true, false
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.engine.tasks.open, cancel)()
	if backoff.Sleep(ctx, time.Until(end)); ctx.Err() != nil {
		return nil, driver.ErrClosed // A caller whose context has ended reports that.
	}
	return r.send(r.values, caller, false)
}
