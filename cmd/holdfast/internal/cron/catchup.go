package cron

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// catchUp follows a tick from before the job was loaded, but only if the record shows that the job
// already had this schedule. Otherwise a first start would run every job.
func (f *follower) catchUp(loaded time.Time) {
	r, err := f.reader.record(f.daemonCtx, f.name)
	for errors.Is(err, holdfast.ErrUnavailable) && f.ctx.Err() == nil {
		backoff.Sleep(f.ctx, maxPoll)
		r, err = f.reader.record(f.daemonCtx, f.name)
	}
	if f.ctx.Err() != nil {
		return
	}
	switch job, last := f.job(), r.LastRun; {
	case err != nil:
		f.warnAbout(err.Error())
	case last.Schedule != "" && job.Schedule.Disagreement(last) == "":
		f.tick = latestTick(job, loaded)
		f.resume(last, loaded.Add(-job.CatchUp))
	case !job.Schedule.Next(loaded.Add(-job.CatchUp)).After(loaded):
		f.logf("new", "has not run with this schedule, so its first tick is %s", job.Schedule.Next(loaded).Format(time.RFC3339))
	}
}

// resume follows the tick of a known job if it, or its latest attempt, is more recent than oldest.
func (f *follower) resume(last holdfast.RunInfo, oldest time.Time) {
	begun := last.Tick.Equal(f.tick.Time)
	if last.Tick.After(f.tick.Time) || begun && last.Outcome == holdfast.RunSucceeded {
		return
	}
	// An attempt without a duration is running, or has crashed at an unknown time.
	recent := last.Took == 0 || time.Since(last.Started)-last.Took < f.job().CatchUp
	switch {
	case f.tick.Time.After(oldest), begun && recent:
		f.passed = last.Due
		f.tasks.Go(f.follow)
	case begun:
		f.logf("exhausted", "is not repeated, because --catch-up has passed: %s", describeAttempt(last))
	default:
		f.reportGap(last.Due, f.tick.Time, "no replica ran the job, and --catch-up has passed")
	}
}
