package holdfast

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/task"
)

// wait waits for a lock. If the lock is still held when the wait is about to time out, it has the
// holders looked up for [Client.nameHolder].
func (c *Client) wait(ctx context.Context, key engine.Key, cfg engine.HoldConfig, limits *engine.WaitLimits) (*engine.Handle, error) {
	end, ok := ctx.Deadline()
	switch {
	case !ok && limits.Deadline.IsZero():
		return c.engine.Lock(ctx, key, cfg, limits)
	case !ok:
		end = limits.Deadline
	case !limits.Deadline.IsZero():
		end = clock.Earlier(end, limits.Deadline)
	}
	alarm := &lookupAlarm{client: c, name: key.Name, end: end, blocked: limits.Blocked}
	limits.Blocked = alarm.set
	h, err := c.engine.Lock(ctx, key, cfg, limits)
	limits.Blocked = alarm.blocked
	for _, t := range alarm.timers {
		t.Stop()
	}
	return h, err
}

// A lookupAlarm starts the lookups shortly before one wait ends. A free lock never sets it.
type lookupAlarm struct {
	client  *Client
	name    string
	end     time.Time
	blocked func() // the caller's WaitLimits.Blocked
	timers  []*time.Timer
}

// set follows the rules of WaitLimits.Blocked.
func (a *lookupAlarm) set() {
	if a.blocked != nil {
		a.blocked()
	}
	left := time.Until(a.end)
	if left <= 0 || a.timers != nil {
		return
	}
	for _, lead := range slices.Compact([]time.Duration{min(left/2, earlyLead), min(left/2, lateLead)}) {
		a.timers = append(a.timers, time.AfterFunc(left-lead, func() { a.client.lookUpHolders(a.name) }))
	}
}

// lookUpHolders returns a current lookup, or nil.
func (c *Client) lookUpHolders(name string) *holderLookup {
	return c.lookups.start(name, func(l *holderLookup) bool {
		return c.engine.GoUntilClose(func(ctx context.Context) {
			defer close(l.done)
			ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
			defer cancel()
			if holds, err := c.store.Inspect(ctx, name); err == nil { // An error only leaves the holder unnamed.
				l.holds, l.holders = holds, c.withCallers(ctx, holds)
			}
		})
	})
}

// nameHolder describes the holder in err, if that reports a wait that has timed out. If the holder
// is new or the wait was short, it waits briefly for a lookup, but never near or after the end of ctx.
func (c *Client) nameHolder(ctx context.Context, err error) {
	held, ok := err.(*HeldError)
	if !ok || held.cause != context.DeadlineExceeded {
		return
	}
	if held.Owner == "" || held.Reserved || held.Erased {
		return
	}
	if c.lookups.describe(held) || ctx.Err() != nil {
		return
	}
	if end, ok := ctx.Deadline(); ok && time.Until(end) < 2*lookupGrace {
		return
	}
	l := c.lookUpHolders(held.Name)
	if l == nil {
		return
	}
	// The waiters share one grace, so a lookup that hangs delays only the first of them.
	if grace := lookupGrace - time.Since(l.began); grace > 0 {
		task.AwaitBriefly(ctx, l.done, grace)
	}
	c.lookups.describe(held)
}
