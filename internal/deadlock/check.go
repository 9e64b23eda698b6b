package deadlock

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/task"
)

// The time between the checks of a call doubles from the first limit to the second.
const (
	minInterval = time.Second
	maxInterval = 5 * time.Second
)

// minPause limits the writes of a client whose waits keep beginning and ending.
const minPause = 200 * time.Millisecond

// pausePerCall lengthens that pause, because each round looks at the holds of all calls.
const pausePerCall = 50 * time.Microsecond

// closeTimeout is how long Close waits for the removal of the client's waits.
const closeTimeout = time.Second

// run records and checks the calls until there are none. It ignores the store's errors: the
// calls report those themselves, and the next round tries again.
func (d *Detector) run(ctx context.Context) {
	p := &publisher{detector: d, written: map[string]written{}}
	var lastCall time.Time
	for ctx.Err() == nil {
		calls := d.waitingCalls()
		entries := d.selectCalls(calls)
		due := takeDue(entries)
		waits, err := p.publish(ctx, entries)
		if err == nil && d.check(ctx, due, waits) {
			continue // other members wait for what the check has found
		}
		if len(calls) > 0 {
			lastCall = time.Now()
		} else if (err == nil || time.Since(lastCall) > staleAfter) && d.stopIfIdle() {
			return
		}
		backoff.Sleep(ctx, minPause+time.Duration(len(calls))*pausePerCall)
		d.awaitWork(ctx, entries)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	p.publish(ctx, nil)
}

// takeDue returns the entries that are due for a check, and schedules their next one.
func takeDue(entries []*entry) (due []*entry) {
	now := time.Now()
	for _, e := range entries {
		if !e.due.After(now) {
			e.interval = min(max(2*e.interval, minInterval), maxInterval)
			e.due, due = now.Add(e.interval), append(due, e)
		}
	}
	return due
}

// awaitWork returns when an entry is due, or a call begins or ends.
func (d *Detector) awaitWork(ctx context.Context, entries []*entry) {
	next := maxInterval
	for _, e := range entries {
		next = min(next, time.Until(e.due))
	}
	if next <= 0 {
		return
	}
	task.AwaitBriefly(ctx, d.wake, next)
}

// check looks for cycles through the entries, whose stored forms are in waits. It reports whether
// any of them must be written again.
func (d *Detector) check(ctx context.Context, entries []*entry, waits map[*entry]*Wait) (changed bool) {
	g := d.store.newGraph()
	for _, e := range entries {
		if w := waits[e]; w != nil {
			g.add(w)
		}
	}
	groups, err := g.groups(ctx)
	if err != nil {
		return false
	}
	cycleOf := make(map[string]Cycle)
	for _, found := range groups {
		for _, n := range found.waits {
			cycleOf[n.ID] = found.cycle
		}
	}
	for _, e := range entries {
		cycle, seen := cycleOf[e.id], ""
		if cycle.has(e.id) {
			seen = cycle.id()
		}
		switch {
		case seen != e.seen:
			e.seen, e.interval, e.due, changed = seen, minInterval, time.Now().Add(minInterval), true
		case cycle != nil && cycle.confirmed():
			d.report(e, cycle)
		}
	}
	return changed
}

// report tells a member of each new cycle, and the other calls only of their first. It also makes
// e's call fail if that is the one to break the cycle.
func (d *Detector) report(e *entry, cycle Cycle) {
	id := cycle.id()
	isNewMember := e.seen == id && e.reported != id
	var untold []engine.LongWait
	if isNewMember || e.reported == "" {
		e.reported, untold = id, append(untold, e.LongWait)
	}
	for _, c := range e.others {
		if c.reported == "" {
			c.reported, untold = id, append(untold, c.LongWait)
		}
	}
	if untold == nil {
		return
	}
	err := d.cfg.Report(cycle, untold)
	if d.cfg.Breakable && cycle[0].ID == e.id {
		select {
		case e.abort <- err:
		default:
		}
	}
}
