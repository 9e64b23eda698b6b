package output

import (
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A gap's ticks are counted one by one, and the search for a rare tick is slow.
const (
	maxGapTicks = 1000
	maxGapTime  = 366 * 24 * time.Hour
)

// runRows returns the table of a job's runs and of the gaps between them, the latest first.
func (j job) runRows(sanitize func(string) string) [][]string {
	runs := j.Runs()
	rows := [][]string{{"TICK", "ATTEMPT", "OUTCOME", "TOOK", "HOST", "DETAILS"}}
	if j.LastRun.Tick.IsZero() {
		rows[0][0] = "STARTED"
	}
	// After a reset the ticks need not be in order, so a gap ends at the earliest tick above it.
	gapEnd := j.now
	for i, run := range runs {
		if i == 0 && j.Overdue || i > 0 && !runs[i-1].Tick.IsZero() {
			rows = j.appendGap(rows, run.Tick, gapEnd)
		}
		if !run.Tick.IsZero() && run.Tick.Before(gapEnd) {
			gapEnd = run.Tick
		}
		took := "-"
		if run.Took > 0 {
			took = formatSpan(run.Took)
		}
		rows = append(rows, []string{
			j.runTime(run), strconv.Itoa(run.Attempt), quoteCell(string(run.Outcome)), took, quoteCell(run.Host),
			sanitize(record.Cut(run.Details, maxCell)),
		})
	}
	return rows
}

// runTime fills the first column.
func (j job) runTime(run holdfast.RunInfo) string {
	switch {
	case j.LastRun.Tick.IsZero():
		return j.formatTime(run.Started)
	case run.Tick.IsZero():
		return "(" + j.formatTime(run.Started) + ")"
	}
	return j.formatTime(run.Tick)
}

// appendGap adds a row for the ticks between tick and end, if there are any. The record has only
// the last run's schedule, which says nothing about a tick that is not one of its own.
func (j job) appendGap(rows [][]string, tick, end time.Time) [][]string {
	if j.schedule == nil || !isTick(j.schedule, tick) {
		return rows
	}
	first := j.schedule.Next(tick)
	n, next := 0, first
	inGap := func() bool { return !next.IsZero() && next.Before(end) }
	for ; inGap() && n < maxGapTicks && next.Sub(first) <= maxGapTime; n++ {
		next = j.schedule.Next(next)
	}
	if n == 0 {
		return rows
	}
	count := Count(n, "tick")
	if inGap() {
		count = "over " + count
	}
	return append(rows, []string{j.formatTime(first), "-", "missed", "-", "-", count})
}
