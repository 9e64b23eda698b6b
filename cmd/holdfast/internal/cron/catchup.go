package cron

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

// catchUpAll looks at the latest tick of each job that was added at the given time.
func (d *Daemon) catchUpAll(ctx context.Context, added []*follower, loaded time.Time) {
	var delayed sync.WaitGroup
	defer delayed.Wait()
	// The tick may only seem to need a run, because the store has lost it and this replica never saw it.
	askOthers := sync.OnceFunc(func() {
		if d.Member.MayHaveOthers(ctx) {
			d.losses.AskOthers(loaded)
		}
	})
	for _, f := range added { // one at a time, which needs only one connection
		if f.job().Each || f.ctx.Err() != nil {
			continue
		}
		f.tick, f.askOthers = latestTick(f.job(), loaded), askOthers
		if _, outage := d.store.Outage(); outage != nil || !f.catchUp(loaded) {
			delayed.Go(func() { f.catchUpAfterOutage(loaded) })
		}
	}
}

func (f *follower) catchUpAfterOutage(loaded time.Time) {
	// Such a tick may be about to become overdue, and the replica that would report it may be gone.
	if loaded.Sub(f.tick.Time) < record.MaxLateness+time.Minute {
		f.blockedBy(unreachable + ", which has just started and cannot tell whether the tick needs a run")
		defer f.watch(false)()
	}
	for {
		if !backoff.Sleep(f.ctx, maxPoll) || f.catchUp(loaded) {
			return
		}
	}
}

// catchUp follows a tick from before the job was loaded, but only if the store shows that the job
// already had this schedule. Otherwise a first start would run every job. It reports false in an outage.
func (f *follower) catchUp(loaded time.Time) bool {
	job := f.job()
	r, err := f.store.Ticks(f.daemonCtx, f.name)
	if errors.Is(err, holdfast.ErrUnavailable) {
		return false
	}
	f.reporter.ReportManualGaps(r)
	state, _ := f.readState(f.daemonCtx)
	hasSchedule := state != nil && state.Schedule != ""
	registered := state != nil && state.Schedule == job.Schedule.String()
	switch last := r.LastRun; {
	case f.ctx.Err() != nil:
	case err != nil:
		f.warnAbout(err.Error())
	case state.Skips(f.tick.Time):
	case last.Schedule != "" && job.Schedule.Disagreement(last) == "":
		if state.Skips(last.Due) {
			last.Due = job.Schedule.Next(state.Pauses[0].Until)
		}
		f.resume(last, loaded)
	case registered && !state.Due.IsZero() && !state.Due.After(f.tick.Time):
		if last.Due = state.Due; last.Tick.After(state.Due) { // A replica with another schedule has run it since.
			last.Due = job.Schedule.Next(last.Tick)
		}
		f.resume(last, loaded)
	case hasSchedule && f.waitsElsewhere(last): // Another schedule may have been registered meanwhile.
		f.askOthers()
		f.tasks.Go(f.follow)
	case f.tick.Time.After(loaded.Add(-job.CatchUp)):
		f.Log(output.Event{
			Event: "new", Name: f.name,
			Message: "has not run with this schedule, so its first tick is " + job.Schedule.Next(loaded).Format(time.RFC3339),
		})
	}
	return true
}

// resume follows the tick of a known job if it, or its latest attempt, is within --catch-up.
func (f *follower) resume(last holdfast.RunInfo, loaded time.Time) {
	begun := last.Tick.Equal(f.tick.Time)
	if last.Tick.After(f.tick.Time) || begun && isDone(last) {
		return
	}
	if !begun || last.Outcome != holdfast.RunInProgress {
		f.askOthers()
	}
	// An attempt without a duration is running, or has crashed at an unknown time.
	recent := last.Took == 0 || time.Since(last.Started)-last.Took < f.job().CatchUp
	f.passed = last.Due
	switch {
	case loaded.Sub(f.tick.Time) < f.job().CatchUp, begun && recent:
		f.tasks.Go(f.follow)
	case begun && last.Attempt >= f.job().Attempts():
		f.reportTooOld(last)
	default:
		f.tasks.Go(func() { f.takeOver(last) })
	}
}

// takeOver follows a tick that is beyond --catch-up only if it has waited on another replica.
func (f *follower) takeOver(last holdfast.RunInfo) {
	if f.waitsElsewhere(last) {
		f.follow()
		return
	}
	// The wait may not be on record yet, as just after the tick or an outage.
	backoff.Sleep(f.ctx, handoverTime)
	if f.daemonCtx.Err() != nil { // The next replica reports it.
		return
	}
	r, err := f.store.Ticks(f.daemonCtx, f.name)
	ranSince := err == nil && r.LastRun.Token != last.Token
	movedOn := ranSince && !r.LastRun.Tick.Before(f.tick.Time)
	if movedOn || f.waitsElsewhere(last) {
		f.follow()
		return
	}
	if ranSince && alert.IsSettledByHand(r.LastRun) { // It began before the follower's tick.
		f.reporter.ReportManualGaps(r)
		last = r.LastRun
	}
	f.reportTooOld(last)
}

func (f *follower) reportTooOld(last holdfast.RunInfo) {
	if last.Tick.Equal(f.tick.Time) {
		f.reportExhausted(last, "is not repeated, because --catch-up has passed: "+describeAttempt(last))
	} else {
		f.reporter.ReportGap(last.Due, f.tick.Time, "no replica ran the job, and --catch-up has passed")
	}
}
