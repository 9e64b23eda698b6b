package cron

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/losses"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

const noSuccess = "has no success on record at the next tick: "

func (f *follower) logf(event, format string, args ...any) {
	f.Log(output.Event{Event: event, Name: f.name, Tick: f.tick.Time, Message: fmt.Sprintf(format, args...)})
}

// warnAbout logs an obstacle, unless it is the same as before.
func (f *follower) warnAbout(obstacle string) {
	if f.obstacle() != obstacle {
		f.blockedBy(obstacle)
		f.logf("warning", "%s", obstacle)
	}
}

func describeAttempt(run holdfast.RunInfo) string {
	ended := "failed"
	if run.Outcome == holdfast.RunInterrupted {
		ended = "was interrupted"
	}
	text := fmt.Sprintf("attempt %d %s on host %q", run.Attempt, ended, run.Host)
	if run.Details != "" {
		text += fmt.Sprintf(" (%s)", record.Cut(run.Details, 200))
	}
	return text
}

// giveUp reports a tick that the follower leaves unsettled.
func (f *follower) giveUp() {
	cause := context.Cause(f.ctx)
	// The last poll must also work while the daemon stops.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(f.daemonCtx), 2*maxPoll)
	defer cancel()
	isSettled := f.poll(ctx) == settled
	runsElsewhere := f.last.Tick.Equal(f.tick.Time) && f.last.Outcome == holdfast.RunInProgress && f.own < f.last.Attempt
	if isSettled || runsElsewhere {
		return // A running attempt reports its own outcome.
	}
	if f.used == 0 && !f.job().Each {
		if state, err := f.readState(ctx); err == nil && f.reportSkipped(state) {
			return
		} else if state.Paused() {
			f.blockedBy(unreachable + maybePaused)
		}
	}
	wait := f.currentWait()
	obstacle := cmp.Or(wait.obstacle, "no attempt had started")
	switch {
	case obstacle == losses.Newcomer: // It is as if the daemon had started a moment later.
		f.logf("skipped", "skipped, because %s", obstacle)
	case cause == nil && f.used == 0:
		f.reportMissed("it is too late for a job with --overlap; " + obstacle)
	case f.own > 0 && f.own == f.used && !f.attemptsLeft(): // The store cannot confirm it.
		f.reportExhausted(f.ownRun, "has no attempt left: "+describeAttempt(f.ownRun))
	case cause != nil && !errors.Is(cause, errNextTick):
		f.logf("warning", "left to other replicas, because %v; %s", cause, obstacle)
		stopping := f.daemonCtx.Err() != nil
		blocked := !wait.since.IsZero() && !wait.planned && wait.obstacle != ""
		if stopping && blocked && !f.job().Each {
			f.recordWait(ctx, wait) // Without that, a successor has only --catch-up.
		}
	case f.used > 0:
		run := f.last
		if !run.Tick.Equal(f.tick.Time) {
			run = holdfast.RunInfo{Tick: f.tick.Time}
		}
		f.reportExhausted(run, noSuccess+obstacle)
	default:
		f.reportMissed(obstacle)
	}
}

// reportExhausted reports that run is the last attempt of its tick.
func (f *follower) reportExhausted(run holdfast.RunInfo, text string) {
	f.Log(output.Event{Event: "exhausted", Name: f.name, Tick: run.Tick.In(f.tick.Time.Location()), Message: text})
	f.finalFailure(run)
}

func (f *follower) reportMissed(cause string) {
	f.reporter.ReportGap(f.tick.Time, f.tick.Time, cause)
}

// reportCrash is called when an attempt has started. If the run before it has crashed, its lock may
// have outlasted the followers of its tick, so that nobody has reported it.
func (f *follower) reportCrash() {
	if run := f.last; run.Outcome == holdfast.RunInterrupted && run.Took == 0 && run.Tick.Before(f.tick.Time) {
		f.reportExhausted(run, noSuccess+describeAttempt(run))
	}
}

// reportOvertaken reports what became of the tick, given a record with a later one.
func (f *follower) reportOvertaken(r admin.Record) {
	runs := r.Runs()
	i := slices.IndexFunc(runs, func(run holdfast.RunInfo) bool { return run.Tick.Equal(f.tick.Time) })
	switch last := r.LastRun; {
	case i >= 0 && !isDone(runs[i]):
		f.reportExhausted(runs[i], noSuccess+describeAttempt(runs[i]))
	case i >= 0:
	case last.Tick.Sub(f.Now()) > time.Minute:
		f.reportMissed(fmt.Sprintf("host %q has recorded tick %s, which is in the future; correct the wrong clock, and if it was that host's, use %s",
			last.Host, last.Tick.Format(time.RFC3339), roster.ForgetCommand(f.name)))
	default:
		f.reportMissed(cmp.Or(f.obstacle(), "a later tick started first"))
		f.reportOtherJob(last)
	}
}

func (f *follower) reportOtherJob(run holdfast.RunInfo) {
	if run.Details == record.ManualText { // Its operator may have repaired the line.
		return
	}
	job := f.job()
	if text := cmp.Or(job.Schedule.Disagreement(run), locker.OtherProgram(run, locker.ProgramName(job.Argv()))); text != "" {
		f.logf("warning", "did not run here, but on host %q: %s", run.Host, text)
	}
}

// reportPassed reports, once, the ticks that this replica has passed over and that come after the
// last run. That run has reported any before it, unless it was manual.
func (f *follower) reportPassed(r admin.Record) {
	last, passed := r.LastRun, f.passed
	f.passed = time.Time{}
	if passed.IsZero() {
		return
	}
	if passed.Before(f.tick.Time) {
		f.reporter.ReportManualGaps(r)
	} else {
		f.reporter.MarkGapReported(last, f.tick.Time)
	}
	if !last.Tick.IsZero() { // That run may have had another schedule.
		last.Due = f.job().Schedule.Next(last.Tick)
	}
	first := clock.Later(passed, last.Due)
	if first.After(f.tick.Previous) {
		return
	}
	if state, _ := f.readState(f.daemonCtx); state.Paused() {
		return
	} else if state.Skips(first) {
		first = f.job().Schedule.Next(state.Pauses[0].Until)
	}
	f.reporter.ReportGap(first, f.tick.Previous, "no replica was awake and had the job, or the clock was set forward")
}
