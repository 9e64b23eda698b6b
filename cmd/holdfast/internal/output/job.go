package output

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/schedule"
)

// Limits of a record's texts, in bytes. JSON has them in full.
const (
	maxCell  = 200
	maxField = 1024
)

// A job is the record of a [holdfast.Once], with what is needed to print its times.
type job struct {
	holdfast.Record
	timeline timeline.Timeline
	zone     *time.Location // that of the schedule, or else the machine's
}

func newJob(r holdfast.Record) job {
	s, _ := schedule.Parse(r.LastRun.Schedule) // a program may describe its ticks in any way
	j := job{Record: r, timeline: timeline.New(r, s, time.Now()), zone: time.Local}
	if j.timeline.Schedule != nil {
		j.zone = s.Next(r.LastRun.Tick).Location()
	}
	return j
}

// JobDetails is like [Details] for an entry with the record of a job, and adds the table of its
// runs. A positive width limits the length of the lines.
func JobDetails(e Entry, store string, sanitize func(string) string, width int) string {
	return foldFields(Details(e, store, sanitize), width) + "\n" + table(newJob(e.Record).runRows(sanitize), width)
}

// processFields returns the fields that a hold would have.
func (j job) processFields() [][2]string {
	run := j.LastRun
	return [][2]string{
		{"run by", NewHolder(holdfast.Holder{Host: record.Cut(run.Host, maxCell), PID: run.PID}).Identity()},
		{"started", j.describeTime(run.Started)},
		{"token", strconv.FormatInt(run.Token, 10)},
	}
}

// fields returns the fields that a hold lacks.
func (j job) fields() [][2]string {
	run, success := j.LastRun, "none on record"
	if !j.LastSuccess.IsZero() {
		success = j.describeTime(j.LastSuccess)
	}
	if run.Tick.IsZero() {
		return [][2]string{{"outcome", describeOutcome(run)}, {"success", success}, {"every", duration.Format(run.Period)}, {"due", j.describeDue()}}
	}
	return [][2]string{
		{"tick", j.describeTime(run.Tick)},
		{"outcome", describeOutcome(run)},
		{"success", success},
		{"schedule", record.Cut(run.Schedule, maxField)},
		{"next", j.describeNextTick()},
		{"then", j.describeLaterTicks()},
		{"overdue", j.describeOverdue()},
	}
}

func describeOutcome(run holdfast.RunInfo) string {
	text := quoteCell(string(run.Outcome))
	if run.Outcome == holdfast.RunInterrupted && run.Took == 0 && run.Details == "" {
		return text + ": the run ended without recording an outcome"
	}
	if run.Took > 0 {
		text += " after " + duration.Brief(run.Took)
	}
	if run.Details != "" {
		text += " (" + record.Cut(run.Details, maxField) + ")"
	}
	return text
}

func (j job) describeDue() string {
	if !j.LastRun.Due.After(j.timeline.Now) {
		return "now"
	}
	return j.describeTime(j.LastRun.Due)
}

// describeNextTick returns "" if the job is overdue and its later ticks are unknown.
func (j job) describeNextTick() string {
	if !j.Overdue {
		return j.describeTime(j.LastRun.Due)
	}
	if next := j.timeline.NextTick(); !next.IsZero() {
		return j.describeTime(next)
	}
	return ""
}

// describeLaterTicks returns the two ticks after that of describeNextTick, if they are known.
func (j job) describeLaterTicks() string {
	t := j.timeline
	if !j.Overdue {
		t.Now = j.LastRun.Tick
	}
	if ticks := t.NextTicks(); len(ticks) == 3 {
		return j.formatTime(ticks[1]) + ", " + j.formatTime(ticks[2])
	}
	return ""
}

func (j job) describeOverdue() string {
	switch {
	case !j.Overdue:
		return "no"
	case j.LastRun.Tick.After(j.timeline.Now):
		return "yes: the last tick is in the future, which stops the job; check the clocks, and use unlock --reset"
	}
	return "yes: no run has started for " + j.describeTime(j.LastRun.Due)
}

// DescribeOverdueRun returns a sentence about a job that is overdue while its last run holds the lock.
func DescribeOverdueRun(r holdfast.Record) string {
	return fmt.Sprintf("job %q is overdue: its last run started %s ago and still holds the lock",
		r.Name, duration.Brief(time.Since(r.LastRun.Started)))
}

// describeLastRun returns a sentence that identifies the last run.
func (j job) describeLastRun() string {
	run, tick := j.LastRun, ""
	if !run.Tick.IsZero() {
		tick = "tick " + j.formatTime(run.Tick) + ", "
	}
	return fmt.Sprintf("the last run of %q (%s%s, token %d) started at %s on %s",
		j.Name, tick, quoteCell(string(run.Outcome)), run.Token, j.formatTime(run.Started), quoteCell(run.Host))
}

// describeTime returns t and its distance from now.
func (j job) describeTime(t time.Time) string {
	if t.After(j.timeline.Now) {
		return fmt.Sprintf("%s (in %s)", j.formatTime(t), duration.Brief(t.Sub(j.timeline.Now)))
	}
	return fmt.Sprintf("%s (%s ago)", j.formatTime(t), duration.Brief(j.timeline.Now.Sub(t)))
}

func (j job) formatTime(t time.Time) string { return t.In(j.zone).Format(time.DateTime + " MST") }

// jobState fills the column STATE of a job without a hold.
func jobState(r holdfast.Record) string {
	switch outcome := r.LastRun.Outcome; {
	case !r.Overdue:
		return quoteCell(string(outcome))
	case outcome == holdfast.RunSucceeded:
		return "overdue"
	default:
		return quoteCell(string(outcome) + ",overdue")
	}
}

// jobTiming returns a job's period, or its schedule without the zone, as one field.
func jobTiming(run holdfast.RunInfo) string {
	switch zone, expression, _ := strings.Cut(run.Schedule, " "); {
	case run.Tick.IsZero():
		return "every:" + duration.Format(run.Period)
	case run.Schedule == "":
		return "scheduled"
	case strings.HasPrefix(zone, "CRON_TZ="):
		return quoteCell(expression)
	}
	return quoteCell(run.Schedule)
}

// quoteCell is like quoteField, but cuts a text that would widen all rows of a table.
func quoteCell(s string) string { return quoteField(record.Cut(s, maxCell)) }
