package output

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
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
	admin.Record
	timeline timeline.Timeline
	zone     *time.Location // that of the schedule, or else the machine's
}

func newJob(r admin.Record) job {
	s, _ := schedule.Parse(r.Schedule) // a program may describe its ticks in any way
	j := job{Record: r, timeline: timeline.New(r, s, time.Now()), zone: time.Local}
	if j.timeline.Schedule != nil {
		j.zone = s.Next(j.timeline.Now).Location()
	}
	return j
}

// JobDetails is like [Details] for an entry with the record of a job, and adds the table of its
// runs and the output of its last failure. A positive width limits the length of the other lines.
func JobDetails(e Entry, store string, sanitize func(string) string, width int) string {
	text := foldFields(Details(e, store, sanitize), width)
	if rows := newJob(e.Record).runRows(sanitize); len(rows) > 1 {
		text += "\n" + table(rows, width)
	}
	return text + quoteOutput(e.Record.LastFailure.Output, sanitize)
}

// quoteOutput marks each line, so that a job's output cannot pass for the command's own.
func quoteOutput(output string, sanitize func(string) string) string {
	if output == "" {
		return ""
	}
	var b strings.Builder
	b.WriteString("\nOUTPUT OF THE LAST FAILURE\n")
	for _, line := range timeline.Lines(output) {
		b.WriteString(strings.TrimRight("| "+sanitize(line), " ") + "\n")
	}
	return b.String()
}

// processFields returns the fields that a hold would have.
func (j job) processFields() [][2]string {
	run := j.LastRun
	if !timeline.HasRun(j.Record) {
		return nil
	}
	return [][2]string{
		{"run by", NewHolder(holdfast.Holder{Host: record.Cut(run.Host, maxCell), PID: run.PID}).Identity()},
		{"started", j.describeTime(run.Started)},
		{"token", strconv.FormatInt(run.Token, 10)},
	}
}

// fields returns the fields that a hold lacks.
func (j job) fields() [][2]string {
	run, outcome, success := j.LastRun, "no tick has run yet", "none on record"
	if timeline.HasRun(j.Record) {
		outcome = describeOutcome(run)
	}
	if !j.LastSuccess.IsZero() {
		success = j.describeTime(j.LastSuccess)
	}
	next, then := j.describeNextTicks()
	timing := [][2]string{{"schedule", record.Cut(j.Schedule, maxField)}, {"next", next}, {"then", then}, {"overdue", j.describeOverdue()}}
	if timeline.IsPeriodic(j.Record) {
		timing = [][2]string{{"every", duration.Format(run.Period)}, {"due", j.describeDue()}}
	}
	return slices.Concat([][2]string{
		{"tick", j.describeTime(run.Tick)},
		{"outcome", outcome},
		{"manual run", j.describeManualRun()},
		{"success", success},
		{"failure", j.describeFailure()},
		{"paused", j.describePause()},
		{"removed", j.describeRemoval()},
		{"waiting", j.describeWait()},
		{"repeated", j.describeRepeat()},
	}, timing, j.originFields())
}

// originFields say where holdfast cron has found the job.
func (j job) originFields() [][2]string {
	if timeline.GroupName(j.Record) == "" {
		return nil
	}
	fields := [][2]string{{"group", quoteCell(j.State.Group)}}
	if j.State.Line > 0 {
		fields = append(fields, [2]string{"crontab", fmt.Sprintf("%s, line %d", quoteCell(j.State.File), j.State.Line)})
	}
	return fields
}

func (j job) describeRemoval() string {
	if !j.Removed {
		return ""
	}
	return "no replica has the job any more; holdfast jobs --forget takes it off the list"
}

func (j job) describeWait() string {
	if !timeline.IsWaiting(j.Record) {
		return ""
	}
	w := j.Waiting
	return fmt.Sprintf("tick %s is still being tried; %s ago, %s reported: %s",
		j.formatTime(w.Tick), duration.Brief(j.timeline.Now.Sub(w.Since)), quoteCell(w.Host), record.Cut(w.Reason, maxField))
}

func (j job) describeRepeat() string {
	if timeline.Unrepeated(j.Record) == nil {
		return ""
	}
	return "no, unless the job has --attempts left"
}

// DescribeWait returns a sentence about a job that has a waiting tick.
func DescribeWait(r admin.Record) string {
	return fmt.Sprintf("job %q: %s", r.Name, newJob(r).describeWait())
}

// describeManualRun returns "" unless a manual run gives the job its state.
func (j job) describeManualRun() string {
	if run := timeline.Current(j.Record); run.Manual {
		return j.describeRun(run)
	}
	return ""
}

// describeFailure returns "" if another field has the last failure.
func (j job) describeFailure() string {
	run := j.LastFailure
	if run.Outcome == "" || timeline.IsLastRun(j.Record, run) || run.Manual && run == timeline.Current(j.Record) {
		return ""
	}
	return j.describeRun(run)
}

func (j job) describeRun(run holdfast.RunInfo) string {
	return fmt.Sprintf("%s on %s: %s", j.describeTime(run.Started), quoteCell(run.Host), describeOutcome(run))
}

func (j job) describePause() string {
	if !j.State.Paused() {
		return ""
	}
	p := j.State.Pauses[0]
	return fmt.Sprintf("since %s, from %s", j.describeTime(p.Since), quoteCell(p.Host))
}

func describeOutcome(run holdfast.RunInfo) string {
	text := quoteCell(string(run.Outcome))
	if run.Outcome == holdfast.RunInterrupted && run.Took == 0 && run.Details == "" {
		return text + ": " + timeline.Details(run)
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

// describeNextTicks returns the tick that runs next and the two after it, or "" for those that
// are unknown.
func (j job) describeNextTicks() (next, then string) {
	t := j.timeline
	if !j.Overdue && !j.Due.IsZero() { // It may have passed, and still run.
		t.Now = j.Due.Add(-1)
	}
	if ticks := t.NextTicks(); len(ticks) == 3 {
		then = j.formatTime(ticks[1]) + ", " + j.formatTime(ticks[2])
	}
	return j.describeTime(t.NextTick()), then
}

func (j job) describeOverdue() string {
	switch {
	case !j.Overdue:
		return "no"
	case j.LastRun.Tick.After(j.timeline.Now):
		return "yes: the last tick is in the future, which stops the job; check the clocks, and use holdfast jobs --forget"
	case j.Orphaned:
		return "yes: no run has started for " + j.describeTime(j.Due) + ", and " + describeOrphan(j.Name)
	}
	return "yes: no run has started for " + j.describeTime(j.Due)
}

// DescribeOrphan returns a sentence about a job that is overdue and orphaned.
func DescribeOrphan(r admin.Record) string {
	return fmt.Sprintf("job %q is overdue, and %s", r.Name, describeOrphan(r.Name))
}

func describeOrphan(name string) string {
	return fmt.Sprintf("no live replica has it; restore its line or, if it is retired, use holdfast jobs --forget %q", name)
}

// DescribeOverdueRun returns a sentence about a job that is overdue while its last run holds the lock.
func DescribeOverdueRun(r admin.Record) string {
	return fmt.Sprintf("job %q is overdue: its last run started %s ago and still holds the lock",
		r.Name, duration.Brief(time.Since(timeline.Current(r).Started)))
}

// describeLastRun returns a sentence that identifies the last run.
func (j job) describeLastRun() string {
	if !timeline.HasRun(j.Record) {
		return fmt.Sprintf("no tick of job %q has run yet", j.Name)
	}
	run, tick := j.LastRun, ""
	if !run.Tick.IsZero() {
		tick = "tick " + j.formatTime(run.Tick) + ", "
	}
	text := fmt.Sprintf("the last run of %q (%s%s, token %d) started at %s on %s",
		j.Name, tick, quoteCell(string(run.Outcome)), run.Token, j.formatTime(run.Started), quoteCell(run.Host))
	if current := timeline.Current(j.Record); current.Manual {
		text += fmt.Sprintf(", before a manual run (%s)", quoteCell(string(current.Outcome)))
	}
	return text
}

// describeTime returns t and its distance from now, or "" for the zero time.
func (j job) describeTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	if t.After(j.timeline.Now) {
		return fmt.Sprintf("%s (in %s)", j.formatTime(t), duration.Brief(t.Sub(j.timeline.Now)))
	}
	return fmt.Sprintf("%s (%s ago)", j.formatTime(t), duration.Brief(j.timeline.Now.Sub(t)))
}

func (j job) formatTime(t time.Time) string { return t.In(j.zone).Format(time.DateTime + " MST") }

// jobState fills the column STATE of a job without a hold.
func jobState(r admin.Record) string {
	flags, run := jobFlags(r), timeline.Current(r)
	if r.Removed && run.Outcome != holdfast.RunInProgress { // Its last outcome no longer matters.
		return "removed"
	}
	if r.Failed && run.Overlapping && !timeline.IsFailure(run) { // Such a job may always be running.
		flags = slices.Insert(flags, 0, string(holdfast.RunFailed))
	}
	if len(flags) == 0 || run.Outcome != holdfast.RunSucceeded && run.Outcome != timeline.NoRun {
		flags = slices.Insert(flags, 0, string(run.Outcome))
	}
	return quoteCell(strings.Join(flags, ","))
}

// jobFlags returns the words for why a job's ticks do not run.
func jobFlags(r admin.Record) (flags []string) {
	if !r.SilentSince.IsZero() {
		flags = append(flags, "silent")
	}
	if r.Overdue {
		flags = append(flags, "overdue")
	}
	if timeline.IsWaiting(r) {
		flags = append(flags, "waiting")
	}
	if timeline.IsPaused(r) {
		flags = append(flags, "paused")
	}
	if r.Removed {
		flags = append(flags, "removed")
	}
	return flags
}

// jobDue returns when the job's next tick or period is due, or the zero time if none is.
func jobDue(r admin.Record) time.Time {
	if timeline.IsPeriodic(r) {
		return r.LastRun.Due
	}
	return r.Due
}

// jobTiming returns a job's period, or its schedule without the zone, as one field.
func jobTiming(r admin.Record) string {
	switch zone, expression, _ := strings.Cut(r.Schedule, " "); {
	case timeline.IsPeriodic(r):
		return "every:" + duration.Format(r.LastRun.Period)
	case r.Schedule == "":
		return "scheduled"
	case strings.HasPrefix(zone, "CRON_TZ="):
		return quoteCell(expression)
	}
	return quoteCell(r.Schedule)
}

// quoteCell is like quoteField, but cuts a text that would widen all rows of a table.
func quoteCell(s string) string { return quoteField(record.Cut(s, maxCell)) }
