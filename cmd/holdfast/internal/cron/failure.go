package cron

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// startPatience is how long the other replicas get to start a tick that this one cannot start.
const startPatience = 15 * time.Second

// Outcomes of a tick that had no attempt.
const (
	Unstarted holdfast.Outcome = "unstarted"
	Missed    holdfast.Outcome = "missed"
)

// alert calls OnFailure in the background, unless another replica has done so for the run's tick.
// In doubt it calls it, because two reports are better than none.
func (f *follower) alert(run holdfast.RunInfo) {
	key := fmt.Sprint(run.Tick.Unix(), run.Attempt > 0)
	if f.OnFailure == nil || f.alerted == key {
		return
	}
	f.alerted = key
	own := f.isOwn(run)
	f.tasks.Go(func() {
		if !own && run.Attempt > 0 { // The replica of the run knows its output, so it goes first.
			backoff.Sleep(f.daemonCtx, 2*maxPoll)
		}
		first := true
		if !f.job().Each {
			_ = f.write(f.daemonCtx, f.name, statePatience, func(ctx context.Context, j *holdfast.Job) error {
				claimed, err := j.ClaimAlert(ctx, key)
				first = claimed || err != nil
				return err
			})
		}
		if first {
			f.OnFailure(f.name, run)
		}
	})
}

func (f *follower) isOwn(run holdfast.RunInfo) bool {
	return run.Tick.Equal(f.ownRun.Tick) && run.Attempt == f.ownRun.Attempt
}

// alertMissed is alert for a tick without an attempt.
func (f *follower) alertMissed(tick time.Time, outcome holdfast.Outcome, cause string) {
	f.alert(holdfast.RunInfo{Tick: tick, Outcome: outcome, Details: cause, Host: f.Host})
}

// ownFailure is called when an attempt on this replica has failed.
func (f *follower) ownFailure(run holdfast.RunInfo) {
	f.ownRun = run
	if !f.job().Unlocked() {
		f.recordInBackground(run)
	}
	if !f.attemptsLeft() {
		f.alert(run)
	}
}

// finalFailure is called when a run has turned out to be the last of its tick.
func (f *follower) finalFailure(run holdfast.RunInfo) {
	if f.isOwn(run) || run.Outcome != holdfast.RunFailed && run.Outcome != holdfast.RunInterrupted {
		run = f.ownRun
	} else { // Its replica may be dead, or of a release that keeps no state.
		run.Tick, run.Details = run.Tick.In(f.tick.Time.Location()), cmp.Or(run.Details, "the run ended without recording an outcome")
		f.recordInBackground(run)
	}
	if run.Attempt > 0 {
		f.alert(run)
	}
}

func (f *follower) recordInBackground(run holdfast.RunInfo) {
	f.tasks.Go(func() { _ = f.record(f.daemonCtx, f.name, run) })
}

func (f *follower) markBroken(fault string) {
	if f.fault = fault; f.broken.IsZero() {
		f.broken = time.Now()
	}
}

// reportUnstarted reports, once, a tick that this replica cannot start and that no other has started.
// The attempts go on, so the tick still runs if the fault is repaired.
func (f *follower) reportUnstarted() {
	if f.broken.IsZero() || f.used > 0 || f.unstarted || time.Since(f.broken) < min(startPatience, f.gap()/2) {
		return
	}
	f.unstarted = true
	f.logf("unstarted", "has not started: %s", f.fault)
	if !f.job().Each {
		f.recordInBackground(holdfast.RunInfo{Tick: f.tick.Time, Started: time.Now(), Outcome: holdfast.RunFailed, Details: f.fault, Host: f.Host})
	}
	f.alertMissed(f.tick.Time, Unstarted, f.fault)
}

// reportSilentRuns reports the overlapping runs whose replicas have died. No follower waits for those.
func (f *follower) reportSilentRuns(state *holdfast.JobState) {
	if changed, _ := f.reader.state(); state == nil || time.Since(changed) < 2*holdfast.JobReportInterval {
		return // Their reports may still be on the way.
	}
	for _, run := range state.Runs {
		if run.Overlapping && run.Outcome == holdfast.RunInterrupted && run.Details == "" {
			f.reportExhausted(run, describeAttempt(run))
		}
	}
}
