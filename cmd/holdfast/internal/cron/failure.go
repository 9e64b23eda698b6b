package cron

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// startPatience is how long the other replicas get to start a tick that this one cannot start.
const startPatience = 15 * time.Second

func (f *follower) isOwn(run holdfast.RunInfo) bool {
	return run.Tick.Equal(f.ownRun.Tick) && run.Attempt == f.ownRun.Attempt
}

// reportUnrecorded is called when an attempt on this replica has ended. Recording that can take as
// long as an outage, and the report of a final failure does not wait for it.
func (f *follower) reportUnrecorded(recorded context.Context, run holdfast.RunInfo) {
	if run.Outcome == holdfast.RunSucceeded || run.Attempt < f.job().Attempts() {
		return
	}
	f.tasks.Go(func() {
		if backoff.Sleep(recorded, waitNotice) {
			f.reporter.Alert(run, true)
		}
	})
}

// ownFailure is called when an attempt on this replica has failed.
func (f *follower) ownFailure(run holdfast.RunInfo) {
	f.ownRun = run
	if !f.job().Unlocked() {
		f.recordInBackground(run)
	}
	if !f.attemptsLeft() {
		f.reporter.Alert(run, true)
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
		f.reporter.Alert(run, f.isOwn(run))
	}
}

// alertWaiting tells the hook of a tick that has had no attempt yet.
func (f *follower) alertWaiting(outcome holdfast.Outcome, cause string) {
	f.reporter.Alert(holdfast.RunInfo{Tick: f.tick.Time, Outcome: outcome, Details: cause + stillTried, Host: f.Host}, false)
}

func (f *follower) recordInBackground(run holdfast.RunInfo) {
	f.tasks.Go(func() { _ = f.store.Report(f.daemonCtx, f.name, run) })
}

func (f *follower) markBroken(fault string) {
	f.fault = fault
	if f.broken.IsZero() {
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
	f.logf("unstarted", "no replica has started it: %s"+stillTried, f.fault)
	if !f.job().Each {
		f.recordInBackground(holdfast.RunInfo{Tick: f.tick.Time, Started: time.Now(), Outcome: holdfast.RunFailed, Details: f.fault, Host: f.Host})
	}
	f.alertWaiting(alert.Unstarted, f.fault)
}

// reportSilentRuns reports the overlapping runs whose replicas have died. No follower waits for those.
func (f *follower) reportSilentRuns(state *admin.JobState) {
	if changed, _ := f.store.Outage(); state == nil || time.Since(changed) < 2*admin.JobReportInterval {
		return // Their reports may still be on the way.
	}
	for _, run := range state.Runs {
		if run.Overlapping && run.Outcome == holdfast.RunInterrupted && run.Details == "" {
			f.reportExhausted(run, describeAttempt(run))
		}
	}
}
