package cron

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// RunNow makes a manual run, as for "holdfast cron --run", and returns once that is on record.
func (d *Daemon) RunNow(ctx context.Context, job *crontab.Job) Result {
	s := Start{Job: job, Tick: latestTick(job, d.Now()), Manual: true}
	if job.Each {
		return d.Attempt(s, func(int64) {})
	}
	return d.runManual(ctx, s)
}

// runManual makes a manual run of a job that the replicas share, and returns once that is on record.
// After a success, it logs the ticks that the run has not made up for. The operator would otherwise
// believe that the job is up to date.
func (d *Daemon) runManual(ctx context.Context, s Start) Result {
	job, before := s.Job, d.recordBefore(ctx, s)
	s.Settles = !job.Overlap && d.needsRepair(ctx, before, s)
	if refusal := refuseRequested(ctx, s); refusal.Reason != "" {
		return refusal
	}
	r, _ := d.track(ctx, s, func() {})
	switch {
	case r.Outcome != holdfast.RunSucceeded:
	case before.State.Paused() && !before.Overdue:
		d.logGapBeforePause(before, job)
	case s.Settles && hasEarlierDueTick(before, s):
		d.Log(alert.MissedEvent(job.Name, before.Due, s.Tick.Previous, "a manual run counts only for the latest tick"))
	case !s.Settles && before.Overdue:
		d.Log(output.Event{Event: "warning", Name: job.Name, Tick: before.Due, Message: "this tick stays open and the job overdue, because " + whyOpen(before, s)})
	}
	return r
}

// recordBefore returns the job's record, and logs what the operator should know before the run. The
// record is zero if the store fails, which the attempt reports.
func (d *Daemon) recordBefore(ctx context.Context, s Start) admin.Record {
	c, err := d.Client()
	if err != nil {
		return admin.Record{}
	}
	r, err := admin.Of(c).Record(ctx, s.Job.Name)
	unscheduled := err == nil && r.Schedule == ""
	switch last := r.LastRun; {
	case errors.Is(err, holdfast.ErrNotHeld) || unscheduled:
		d.Log(output.Event{Event: "warning", Name: s.Job.Name, Message: "no replica has loaded this job; unless it is new, check the group and the store"})
	case last.Tick.Equal(s.Tick.Time) && last.Outcome == holdfast.RunSucceeded:
		ended := last.Started.Add(last.Took).In(s.Tick.Time.Location()).Format(time.RFC3339)
		d.Log(output.Event{
			Event: "repeat", Name: s.Job.Name, Tick: s.Tick.Time,
			Message: fmt.Sprintf("the latest tick has already succeeded, at %s on host %q", ended, last.Host),
		})
	}
	return r
}

// needsRepair reports whether a manual run should count as the run of the latest tick.
//
// Suppose that the backup of 03:00 has failed, and an operator runs it by hand at 03:10. Unless that counts
// for the tick, a replica makes its next attempt all the same, or the alert keeps firing. So the run
// counts for a tick that has attempts left after a failure, was reported, or is overdue.
//
// Any other tick keeps its own run. An operator who tries the job out just after 03:00 may know nothing
// of that tick, and does not mean to replace the night's run.
func (d *Daemon) needsRepair(ctx context.Context, r admin.Record, s Start) bool {
	tick := s.Tick.Time
	switch last := r.LastRun; {
	case r.State.Skips(tick) || last.Tick.After(tick):
		return false
	case last.Tick.Equal(tick):
		if !timeline.IsFailure(last) {
			return false
		}
		attemptsLeft := last.Attempt < s.Job.Attempts()
		// The daemons may have --attempts on their command line, which this one lacks.
		return attemptsLeft || d.store.IsWaiting(ctx, s.Job.Name, tick, last.Attempt)
	case r.State == nil:
		return false
	case r.Overdue && hasRegisteredSchedule(s.Job, r):
		return true
	}
	// The states that v0.5.0 stored have only this sign of a wait.
	unstarted := slices.ContainsFunc(r.State.Runs, func(run holdfast.RunInfo) bool { return run.Attempt == 0 && run.Tick.Equal(tick) })
	return unstarted || d.store.IsWaiting(ctx, s.Job.Name, tick, 0)
}

// hasRegisteredSchedule reports whether an overdue job has the same ticks here as on its replicas. The
// operator's shell may have another time zone, for example. If its run were recorded for 03:00 in that
// zone, the replicas would find the job due at the wrong time.
func hasRegisteredSchedule(job *crontab.Job, r admin.Record) bool {
	if !timeline.IsRegistered(r) {
		return false
	}
	due := holdfast.RunInfo{Schedule: r.State.Schedule, Tick: r.Due, Due: job.Schedule.Next(r.Due)}
	return job.Schedule.Disagreement(due) == ""
}

// hasEarlierDueTick reports whether the job has missed the ticks from r.Due to the one before s.Tick.
func hasEarlierDueTick(r admin.Record, s Start) bool {
	return !r.Due.IsZero() && r.Due.Before(s.Tick.Time) && hasRegisteredSchedule(s.Job, r)
}

// logGapBeforePause names the ticks that a job had missed before an operator paused it. A resumed job
// skips those too, so nothing else would report them.
func (d *Daemon) logGapBeforePause(r admin.Record, job *crontab.Job) {
	r.Due = r.State.Due
	if tick := r.LastRun.Tick; !tick.Before(r.Due) {
		r.Due = job.Schedule.Next(tick)
	}
	last := latestTick(job, r.State.Pauses[0].Since).Time
	if hasRegisteredSchedule(job, r) && !r.Due.After(last) {
		d.Log(alert.MissedEvent(job.Name, r.Due, last, "no replica ran the job before it was paused"))
	}
}

// whyOpen says why a manual run does not count for the tick of an overdue job.
func whyOpen(r admin.Record, s Start) string {
	switch {
	case s.Job.Overlap:
		return "a manual run never counts for a tick of a job with --overlap"
	case r.LastRun.Tick.After(s.Tick.Time):
		return "a later tick is on record; check the clocks and the schedule"
	case !timeline.IsRegistered(r):
		return "no replica has registered the job's schedule"
	}
	return fmt.Sprintf("the ticks of %q here differ from those of %q on record; use the replicas' crontab and time zone", s.Job.Schedule, r.Schedule)
}
