package engine

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// After a crash or a failover, a store may grant nothing for a moment, so that the holders of lost
// holds can return. The engine calls this pause a recovery; see lockerr.Recovery.
//
// Suppose that Redis restarts, and a program then calls Lock with a Wait of 1 s. The pause lasts 2 s, so
// the call would time out although the server is up and the lock is free. The engine therefore adds
// the pause to the call's limits. It does so only for the first recovery that a call meets. Otherwise
// a server that restarts every few seconds would keep the call waiting forever.

// reportRecovery tells the observer why calls wait. A thousand calls may meet one recovery, so only
// the first reports it.
func (e *Engine) reportRecovery(values context.Context, key Key, refusal error) {
	if id := lockerr.RecoveryOf(refusal).ID; e.reportedRecovery.Swap(id) != id {
		e.emit(values, Event{Kind: AcquireFailed, Name: key.Name, LockKind: key.Kind, Err: refusal})
	}
}

// recordRecovery is called when the store has refused a request of q with err, because of r. The
// request stood for all waiters of q, so each of them gets the extra time.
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
			w.firstOutcome = q.outcomes // This is its second recovery, so err may end its wait.
		}
	})
	if !q.sending {
		return
	}
	// Later fair calls wait in a backlog until this request has a ticket. If they asked for themselves
	// after the pause, they could overtake each other. So they stay there, and get the extra time too.
	g := s.fairGroups[q.key.Key]
	g.busy, g.recovery = nil, r
	for _, next := range g.backlog {
		next.forEachLocked(func(w *waiter) { w.extendWaitLocked(r) })
	}
}

// extendWaitLocked adds the rest of the store's pause to the deadline of w, and lets w make an attempt
// after the pause. If a holder prolongs the pause, a later call adds only the new part. It reports
// false, and adds nothing, if w has waited for an earlier recovery.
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

// joinRecoveryLocked extends the wait of a call that arrives during the pause. Its queue sends no
// request before the pause ends, so the call would otherwise time out without learning of it.
func (w *waiter) joinRecoveryLocked() {
	r := w.queue.status.recovery
	if g := w.queue.backlogOf; g != nil {
		r = g.recovery
	}
	if r != nil && r.End.After(w.since) {
		w.extendWaitLocked(r)
	}
}

// takeExtraWait moves the time that extendWaitLocked has granted into the caller's deadline, and
// reports whether there was any. A Multi keeps that deadline for its other names.
func (s *queueSet) takeExtraWait(w *waiter, deadline *time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	extraWait := w.extraWait
	w.extraWait = 0
	*deadline = deadline.Add(extraWait)
	return extraWait > 0
}

// afterRecovery makes a TryLock wait for the end of the pause, and ask again. Otherwise a job with
// --no-wait would fail on a free lock after each restart. As with Lock, a second recovery is an error.
// If the caller's context ends meanwhile, the caller reads the cause from refusal.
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
