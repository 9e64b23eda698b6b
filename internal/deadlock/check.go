package deadlock

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
)

// The time between the checks of a call doubles from the first limit to the second.
const (
	minInterval = time.Second
	maxInterval = 5 * time.Second
)

// minPause limits the writes of a client whose waits keep beginning and ending.
const minPause = 200 * time.Millisecond

// closeTimeout is how long Close waits for the removal of the client's waits.
const closeTimeout = time.Second

// run records and checks the calls until there are none. It ignores the store's errors: the
// calls report those themselves, and the next round tries again.
func (d *Detector) run(ctx context.Context) {
	p := &publisher{detector: d, written: map[string]written{}}
	var lastCall time.Time
	for ctx.Err() == nil {
		calls := d.oldestCalls()
		due := takeDue(calls)
		waits, err := p.publish(ctx, calls)
		if err == nil && d.check(ctx, due, waits) {
			continue // other members wait for what the check has found
		}
		if len(calls) > 0 {
			lastCall = time.Now()
		} else if (err == nil || time.Since(lastCall) > staleAfter) && d.stopIfIdle() {
			return
		}
		d.pause(ctx, calls)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	p.publish(ctx, nil)
}

// takeDue returns the calls that are due for a check, and schedules their next one.
func takeDue(calls []*call) (due []*call) {
	now := time.Now()
	for _, c := range calls {
		if !c.due.After(now) {
			c.interval = min(max(2*c.interval, minInterval), maxInterval)
			c.due, due = now.Add(c.interval), append(due, c)
		}
	}
	return due
}

// pause waits until a call is due, begins or ends.
func (d *Detector) pause(ctx context.Context, calls []*call) {
	backoff.Sleep(ctx, minPause)
	next := maxInterval
	for _, c := range calls {
		next = min(next, time.Until(c.due))
	}
	if next <= 0 {
		return
	}
	timer := time.NewTimer(next)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-d.wake:
	case <-ctx.Done():
	}
}

// check looks for cycles through the calls, whose stored forms are in waits. It reports whether
// any of them must be written again.
func (d *Detector) check(ctx context.Context, calls []*call, waits map[*call]*Wait) (changed bool) {
	g := d.store.newGraph()
	for _, c := range calls {
		if w := waits[c]; w != nil {
			g.add(w)
		}
	}
	cycles, err := g.cycles(ctx)
	if err != nil {
		return false
	}
	cycleOf := make(map[string]Cycle)
	for _, cycle := range cycles {
		for _, m := range cycle {
			cycleOf[m.ID] = cycle
		}
	}
	for _, c := range calls {
		cycle, id := cycleOf[c.id], ""
		if cycle != nil {
			id = cycle.id()
		}
		switch {
		case id != c.seen:
			c.seen, c.interval, c.due, changed = id, minInterval, time.Now().Add(minInterval), true
		case id != "" && id != c.reported && cycle.confirmed():
			c.reported = id
			d.report(c, cycle)
		}
	}
	return changed
}

// report also makes c fail if it is the one to break the cycle.
func (d *Detector) report(c *call, cycle Cycle) {
	err := d.cfg.Report(c.Values, c.Key, time.Since(c.Since), cycle)
	if d.cfg.Breakable && cycle[0].ID == c.id {
		select {
		case c.abort <- err:
		default:
		}
	}
}
