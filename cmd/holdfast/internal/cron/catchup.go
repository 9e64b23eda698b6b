package cron

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// catchUp follows a tick from before the job was loaded, but only if the store shows that the job
// already had this schedule. Otherwise a first start would run every job. It reports whether the
// schedule needs to be registered.
func (f *follower) catchUp(loaded time.Time) (unknown bool) {
	job := f.job()
	if job.Each {
		return false
	}
	r, err := f.reader.record(f.daemonCtx, f.name)
	for errors.Is(err, holdfast.ErrUnavailable) && f.ctx.Err() == nil {
		backoff.Sleep(f.ctx, maxPoll)
		r, err = f.reader.record(f.daemonCtx, f.name)
	}
	state, stateErr := f.readState(f.daemonCtx)
	registered := state != nil && state.Schedule == job.Schedule.String()
	unknown = !registered && (stateErr == nil || errors.Is(stateErr, holdfast.ErrUnavailable))
	if f.ctx.Err() != nil {
		return unknown && errors.Is(context.Cause(f.ctx), errNextTick)
	}
	f.tick = latestTick(job, loaded)
	switch last := r.LastRun; {
	case err != nil:
		f.warnAbout(err.Error())
	case state.Skips(f.tick.Time):
	case last.Schedule != "" && job.Schedule.Disagreement(last) == "":
		if state.Skips(last.Due) {
			last.Due = job.Schedule.Next(state.Pauses[0].Until)
		}
		f.resume(last, loaded.Add(-job.CatchUp))
	case registered && !state.Due.IsZero() && !state.Due.After(f.tick.Time):
		if last.Due = state.Due; last.Tick.After(state.Due) { // A replica with another schedule has run it since.
			last.Due = job.Schedule.Next(last.Tick)
		}
		f.resume(last, loaded.Add(-job.CatchUp))
	case !job.Schedule.Next(loaded.Add(-job.CatchUp)).After(loaded):
		f.Log(output.Event{
			Event: "new", Name: f.name,
			Message: "has not run with this schedule, so its first tick is " + job.Schedule.Next(loaded).Format(time.RFC3339),
		})
	}
	return unknown
}

// resume follows the tick of a known job if it, or its latest attempt, is more recent than oldest.
func (f *follower) resume(last holdfast.RunInfo, oldest time.Time) {
	begun := last.Tick.Equal(f.tick.Time)
	if last.Tick.After(f.tick.Time) || begun && isDone(last) {
		return
	}
	// An attempt without a duration is running, or has crashed at an unknown time.
	recent := last.Took == 0 || time.Since(last.Started)-last.Took < f.job().CatchUp
	switch {
	case f.tick.Time.After(oldest), begun && recent:
		f.passed = last.Due
		f.tasks.Go(f.follow)
	case begun:
		f.reportExhausted(last, "is not repeated, because --catch-up has passed: "+describeAttempt(last))
	default:
		f.reportGap(last.Due, f.tick.Time, "no replica ran the job, and --catch-up has passed")
	}
}
