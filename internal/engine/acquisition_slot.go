package engine

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/engine/pacer"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// takeSlot gets a slot for an attempt for w, and reports whether the acquisition must wait for it.
func (a *acquisition) takeSlot(w *waiter) (inLine bool) {
	e, q := a.engine, a.queue
	e.queues.mu.Lock()
	defer e.queues.mu.Unlock()
	line := pacer.NewLine
	switch {
	case q.overdue:
		line = pacer.PriorityLine
	case a.requester != nil, q.sending && len(e.queues.fairGroups[q.key.Key].backlog) > 0:
		line = pacer.ResumedLine
	}
	now := time.Now()
	q.status.admitted = nil
	a.slot, inLine = e.pacer.Enter(q.key.Name, w.cfg.requestTimeout(e.timeout), w.due, line)
	if inLine {
		q.status.beginRequest()
		q.status.slot, a.slot.Discounted = a.slot, now
	}
	return inLine
}

// awaitSlot waits in line until the attempt can be made, or has failed, or ctx is done.
func (a *acquisition) awaitSlot(ctx context.Context) {
	if !a.slot.Wait(ctx) {
		a.slot = nil
	}
	queues := a.engine.queues
	queues.mu.Lock()
	defer queues.mu.Unlock()
	a.queue.status.discountLineLocked()
	a.queue.status.slot, a.queue.status.admitted = nil, a.slot
}

// behindOthersLocked returns for how long the store has answered other attempts since this one left
// the line. The line goes on in the server, so that time counts against Patience only after a failure.
func (status *storeStatus) behindOthersLocked() time.Duration {
	s := status.admitted
	if s == nil {
		return 0
	}
	return max(s.LastReply().Sub(s.Discounted), 0)
}

// discountLineLocked keeps the time in a line that moves from counting against Patience.
func (status *storeStatus) discountLineLocked() {
	s := status.slot
	if s == nil {
		return
	}
	if replied := s.LastReply(); replied.After(s.Discounted) {
		status.pendingSince, s.Discounted = status.pendingSince.Add(replied.Sub(s.Discounted)), replied
	}
}

// sendSoon is send for TryLock, which waits for a slot only within its one timeout.
func (r *requester) sendSoon(ctx, caller context.Context) (*hold, error) {
	if e := r.engine; e.pacer != nil {
		s, inLine := e.pacer.Enter(r.key.Name, r.cfg.requestTimeout(e.timeout), r.due, pacer.PriorityLine)
		if inLine && !s.Wait(ctx) {
			return nil, lockerr.FromContext(ctx)
		}
		r.slot = s
	}
	return r.send(valuesOf(ctx), caller, false)
}

func (r *requester) leaveSlot() {
	r.slot.Leave()
	r.slot = nil
}
