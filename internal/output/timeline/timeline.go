// Package timeline finds the missed ticks and the next tick of a job, for the command, the
// console and the schedulers' adapters.
package timeline

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
)

// A gap's ticks are counted one by one, and the search for a rare tick is slow.
const (
	maxGapTicks = 100
	maxGapTime  = 366 * 24 * time.Hour
)

// A Timeline is the record of a job at one moment.
type Timeline struct {
	Record   holdfast.Record
	Schedule *schedule.Schedule // nil if it is unknown
	Now      time.Time
}

// New returns the timeline of r, whose parsed schedule is s or nil. It ignores a schedule that
// gives other ticks here than on the machine of the last run, as one in the zone Local may.
func New(r holdfast.Record, s *schedule.Schedule, now time.Time) Timeline {
	if !hasTickOf(s, r.LastRun) {
		s = nil
	}
	return Timeline{r, s, now}
}

func hasTickOf(s *schedule.Schedule, run holdfast.RunInfo) bool {
	return s != nil && !run.Tick.IsZero() && s.Next(run.Tick.Add(-1)).Equal(run.Tick) && s.Next(run.Tick).Equal(run.Due)
}

// NextTick returns the first tick that is still to come. It returns the zero time for a run per
// period, and if the recorded next tick has passed and the schedule is unknown.
func (t Timeline) NextTick() time.Time {
	switch run := t.Record.LastRun; {
	case !run.Tick.IsZero() && run.Due.After(t.Now):
		return run.Due
	case t.Schedule != nil:
		return t.Schedule.Next(t.Now)
	}
	return time.Time{}
}

// NextTicks returns up to three ticks from NextTick on, in UTC. They show how the schedule was read.
func (t Timeline) NextTicks() (ticks []time.Time) {
	for next := t.NextTick(); !next.IsZero() && next.UTC().Year() <= 9999; next = t.Schedule.Next(next) {
		if ticks = append(ticks, next.UTC()); len(ticks) == 3 || t.Schedule == nil {
			break
		}
	}
	return ticks
}

// An Event is a run or, if Gap is not nil, a gap.
type Event struct {
	holdfast.RunInfo
	Gap *Gap
}

// A Gap is a series of ticks that had no run.
type Gap struct {
	First time.Time
	Ticks int
	More  bool // there may be more than Ticks
}

// Events returns the runs and the gaps between them, the latest first. A record has only the
// schedule of its last run, so a run with other ticks is followed by no gap.
func (t Timeline) Events() (events []Event) {
	runs, end := t.Record.Runs(), t.Now
	for i, run := range runs {
		overdue := i == 0 && t.Record.Overdue
		switch {
		case !run.Due.Before(end) || !run.Due.After(run.Tick):
		case hasTickOf(t.Schedule, run) && (overdue || i > 0 && !runs[i-1].Tick.IsZero()):
			events = append(events, Event{Gap: t.gap(run.Due, end)})
		case overdue:
			events = append(events, Event{Gap: &Gap{First: run.Due, Ticks: 1, More: true}})
		}
		events = append(events, Event{RunInfo: run})
		// After a reset the ticks need not be in order, so a gap ends at the earliest later run.
		if !run.Tick.IsZero() && run.Tick.Before(end) {
			end = run.Tick
		}
	}
	return events
}

func (t Timeline) gap(first, end time.Time) *Gap {
	gap := &Gap{First: first}
	for tick := first; !tick.IsZero() && tick.Before(end); tick = t.Schedule.Next(tick) {
		if gap.More = gap.Ticks == maxGapTicks || tick.Sub(first) > maxGapTime; gap.More {
			break
		}
		gap.Ticks++
	}
	return gap
}
