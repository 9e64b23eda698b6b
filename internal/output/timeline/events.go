package timeline

import (
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A gap's ticks are counted one by one, and the search for a rare tick is slow.
const (
	maxGapTicks = 100
	maxGapTime  = 366 * 24 * time.Hour
)

// An Event is a run or, if Gap is not nil, a gap.
type Event struct {
	holdfast.RunInfo
	Gap *Gap
}

// A Gap is a series of ticks that had no run.
type Gap struct {
	First  time.Time
	Ticks  int
	More   bool // there may be more than Ticks
	Paused bool // they were skipped on purpose
}

// Attempt returns the number of the run's attempt, or a word for a run that has none.
func Attempt(run holdfast.RunInfo) string {
	switch {
	case run.Manual, run.Outcome == holdfast.RunSucceeded && run.Details == record.ManualText:
		return "manual"
	case run.Attempt == 0:
		return "no start"
	case run.Overlapping:
		return "overlap"
	}
	return strconv.Itoa(run.Attempt)
}

// Events returns the runs of all sorts, the failures to start and the gaps, the latest first.
func (t Timeline) Events() (events []Event) {
	others := OtherRuns(t.Record)
	for _, e := range t.tickEvents() {
		at := e.Started
		if e.Gap != nil {
			at = e.Gap.First
		}
		for ; len(others) > 0 && others[0].Started.After(at); others = others[1:] {
			events = append(events, Event{RunInfo: others[0]})
		}
		events = append(events, e)
	}
	for _, run := range others {
		events = append(events, Event{RunInfo: run})
	}
	return events
}

// tickEvents returns the runs of ticks and the gaps around them. A record has only one schedule,
// so a run with other ticks is followed by no gap.
func (t Timeline) tickEvents() []Event {
	events, runs, end := t.latestGaps(), t.Record.Runs(), t.Now
	for i, run := range runs {
		if i > 0 && !runs[i-1].Tick.IsZero() && run.Due.Before(end) && hasTickOf(t.Schedule, run) {
			events = append(events, t.gaps(run.Due, end)...)
		}
		events = append(events, Event{RunInfo: run})
		// After a reset the ticks need not be in order, so a gap ends at the earliest later run.
		if !run.Tick.IsZero() && run.Tick.Before(end) {
			end = run.Tick
		}
	}
	return events
}

// latestGaps returns the gaps since the last run.
func (t Timeline) latestGaps() (events []Event) {
	r, end := t.Record, t.Now
	if IsWaiting(r) { // That tick has not been missed yet.
		end = r.Waiting.Tick
	}
	switch {
	case r.Removed:
	case t.Schedule == nil:
		dueSinceLastRun := r.Due.After(r.LastRun.Tick) && r.Due.Before(end)
		if r.Overdue && dueSinceLastRun && !t.failedToStart(r.Due) {
			events = []Event{{Gap: &Gap{First: r.Due, Ticks: 1, More: true}}}
		}
	case !awaitsFirstRun(r):
		events = t.gaps(r.LastRun.Due, end)
	default:
		events = t.gaps(r.State.Due, end)
		if pauses := r.State.Pauses; len(pauses) > 0 { // Before State.Due, only the pauses are certain.
			first := t.Schedule.Next(clock.Later(pauses[len(pauses)-1].Since.Add(-1), r.LastRun.Tick))
			earlier := t.gaps(first, slices.MinFunc([]time.Time{r.State.Due, t.Now}, time.Time.Compare))
			events = append(events, slices.DeleteFunc(earlier, func(e Event) bool { return !e.Gap.Paused })...)
		}
	}
	return slices.DeleteFunc(events, func(e Event) bool { // Its run may still start.
		return !e.Gap.Paused && !r.Overdue && !r.Due.IsZero() && !e.Gap.First.Before(r.Due)
	})
}

// gaps returns the gaps from the tick first until end, the latest first. It leaves out the ticks
// that could not start, which have events of their own.
func (t Timeline) gaps(first, end time.Time) (events []Event) {
	for tick := first; !tick.IsZero() && tick.Before(end); {
		stop := tick.Add(1)
		if !t.failedToStart(tick) {
			gap := &Gap{First: tick}
			stop, gap.Paused = t.gapEnd(tick, end)
			t.count(gap, stop)
			events = append(events, Event{Gap: gap})
		}
		tick = t.Schedule.Next(stop.Add(-1))
	}
	slices.Reverse(events)
	return events
}

func (t Timeline) failedToStart(tick time.Time) bool {
	return t.Record.State != nil && slices.ContainsFunc(t.Record.State.Runs, func(run holdfast.RunInfo) bool {
		return run.Attempt == 0 && run.Tick.Equal(tick)
	})
}

// gapEnd returns where the gap that begins with the tick first ends, and whether it is in a pause.
func (t Timeline) gapEnd(first, end time.Time) (_ time.Time, paused bool) {
	if t.Record.State == nil {
		return end, false
	}
	endAt := func(at time.Time) {
		if at.After(first) && at.Before(end) {
			end = at
		}
	}
	for _, p := range t.Record.State.Pauses {
		paused = paused || !first.Before(p.Since) && (p.Until.IsZero() || first.Before(p.Until))
		endAt(p.Since)
		endAt(p.Until)
	}
	for _, run := range t.Record.State.Runs {
		if run.Attempt == 0 {
			endAt(run.Tick)
		}
	}
	return end, paused
}

func (t Timeline) count(gap *Gap, end time.Time) {
	for tick := gap.First; !tick.IsZero() && tick.Before(end); tick = t.Schedule.Next(tick) {
		if gap.More = gap.Ticks == maxGapTicks || tick.Sub(gap.First) > maxGapTime; gap.More {
			break
		}
		gap.Ticks++
	}
}
