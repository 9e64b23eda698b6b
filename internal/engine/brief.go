package engine

import (
	"context"
	"time"
)

// A call whose wait lasts only a few round trips leaves the queue before its turn can reach it. If
// clients repeat such calls, each is always behind another's ticket, and nobody gets a free lock. So
// after one has given up, equally brief calls take no ticket for a while.

// minRoundTrips is how many requests it can take until a waiter follows one that has left.
const minRoundTrips = 8

// briefWaits describes the calls that take no ticket.
type briefWaits struct {
	below time.Duration
	until time.Time
}

// recordGivingUp is called when the owner leaves the store's queue.
func (r *requester) recordGivingUp() {
	if needed := minRoundTrips * r.latency; time.Since(r.queuedAt) < needed {
		r.engine.brief.Store(&briefWaits{needed, time.Now().Add(2 * needed)})
	}
}

// isBrief reports whether a call that starts now should take no ticket.
func (e *Engine) isBrief(ctx context.Context, limits WaitLimits, now time.Time) bool {
	b := e.brief.Load()
	if b == nil || now.After(b.until) {
		return false
	}
	endsSoon := func(end time.Time) bool { return !end.IsZero() && end.Sub(now) < min(b.below, time.Second) }
	deadline, _ := ctx.Deadline()
	return endsSoon(limits.Deadline) || endsSoon(deadline)
}
