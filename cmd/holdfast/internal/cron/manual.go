package cron

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// RunNow makes a manual run, and returns once that is on record.
func (d *Daemon) RunNow(ctx context.Context, job *crontab.Job) Result {
	defer d.tasks.Wait()
	s := Start{Job: job, Tick: latestTick(job, d.Now()), Manual: true}
	if job.Each {
		return d.Attempt(s, func(int64) {})
	}
	if c, err := d.Client(); err == nil { // The attempt reports a store that fails.
		r, err := c.Record(ctx, job.Name)
		if errors.Is(err, holdfast.ErrNotHeld) || err == nil && r.Schedule == "" {
			d.Log(output.Event{Event: "warning", Name: job.Name, Message: "no replica has loaded this job; unless it is new, check the group and the store"})
		}
		s.Settles = err == nil && !job.Overlap && d.needsRepair(ctx, r, s)
	}
	r, _ := d.track(ctx, s, func() {})
	return r
}

// needsRepair reports whether the latest tick has failed or was reported, and would run again. Any
// other tick keeps its own run, because the operator may know nothing of it.
func (d *Daemon) needsRepair(ctx context.Context, r holdfast.Record, s Start) bool {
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
	}
	// This is all that a daemon of v0.5.0 records.
	unstarted := slices.ContainsFunc(r.State.Runs, func(run holdfast.RunInfo) bool { return run.Attempt == 0 && run.Tick.Equal(tick) })
	return unstarted || d.store.IsWaiting(ctx, s.Job.Name, tick, 0)
}
