package runcmd

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/schedule"
)

// recordOutcome stores how a run with --schedule or --every ended. Call it before the release,
// or the run would count as interrupted. It reports whether the lease expired meanwhile, which
// says nothing against the finished job.
func (r *runner) recordOutcome(outcome holdfast.Outcome, details string) (expired bool) {
	if r.Run == nil {
		return false
	}
	held := r.Run.Check() == nil
	if err := r.awaitRecord(func() error { return r.Run.Report(outcome, details) }); err != nil {
		r.Out.WarnOnce(fmt.Sprintf("%s ended (%s), but that may not be on record, so the run may count as interrupted and another attempt may repeat it: %v",
			r.argv[0], details, err))
	}
	return held && hasExpired(r.Run.Lease)
}

func hasExpired(l *holdfast.Lease) bool {
	cause := l.Check()
	return errors.Is(cause, holdfast.ErrLost) && !errors.Is(cause, driver.ErrGone)
}

// settleTick is like recordOutcome, for a manual run of "holdfast cron" that counts for its tick.
func (r *runner) settleTick(l *holdfast.Lease, started time.Time) (expired bool) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*r.Flags.EffectiveTTL())
	defer cancel()
	held, at := l.Check() == nil, time.Unix(r.Flags.CronTick, 0)
	var settled bool // After an error, the write may still be running.
	err := r.awaitRecord(func() error {
		s, err := schedule.Parse(r.Flags.CronSettle)
		if err != nil {
			return err
		}
		settled, err = locker.SettleTick(ctx, r.Store.Client, l, s.Tick(at), locker.ProgramName(r.argv), started)
		return err
	})
	if err != nil {
		r.Out.WarnOnce(fmt.Sprintf("the manual run has succeeded, but that may not be on record for its tick, which may then run again: %v", err))
	} else if settled {
		r.Out.Emit(output.Event{Event: "settled", Name: r.Name, Token: l.Token()})
	}
	return held && hasExpired(l)
}

// reportAsOrphan makes the last reports for a cron daemon that has died. A signal ends the wait for the store.
func (r *runner) reportAsOrphan(err error) {
	ctx, stop := proc.CancelOnSignal(r.sigs)
	defer stop()
	r.orphan.Close(ctx, exit.Code(err), r.hasAttemptLeft())
}

func (r *runner) hasAttemptLeft() bool { return r.Run != nil && r.Run.Attempt() < r.Flags.Attempts }

// undoRun keeps a command that never started from using up its tick, period or attempt.
func (r *runner) undoRun() {
	if r.Run == nil {
		return
	}
	if err := r.awaitRecord(r.Run.Undo); err != nil {
		r.Out.WarnOnce(fmt.Sprintf("%s did not start, but may still count as a run: %v; to run it again, first use %s",
			r.argv[0], err, r.ResetCommand()))
	}
}

// awaitRecord calls write, which retries through an outage. A signal ends the wait, and closing the
// store then ends write. The first request is spared, because a signal that was meant for
// the job must not discard its outcome.
func (r *runner) awaitRecord(write func() error) error {
	result := make(chan error, 1)
	go func() { result <- write() }()
	select {
	case err := <-result:
		return err
	case <-time.After(connect.CloseTimeout):
	}
	if !r.Out.JSON && r.Out.ShowsProgress() {
		r.Out.SetStatus(fmt.Sprintf("waiting for the store to record the run of %q", r.Name))
		defer r.Out.ClearStatus()
	}
	ctx, stop := proc.CancelOnSignal(r.sigs)
	defer stop()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		sig, _ := proc.CanceledBy(ctx)
		return fmt.Errorf("%s ended the wait for the store", proc.SignalName(sig))
	}
}

// judge is like outcomeOf, but doubts the success of a job that was told to stop. Many programs
// exit with 0 then, wherever their work was.
func (r *runner) judge(j *job) (_ holdfast.Outcome, details string) {
	outcome, details := outcomeOf(j)
	reported := r.Run != nil || r.ping.url != nil || r.orphan.Run.Manual
	if !reported || outcome != holdfast.RunSucceeded || j.stopSignal == nil {
		return outcome, details
	}
	details += " after " + proc.SignalName(j.stopSignal)
	if r.Flags.FinishesOnStop {
		return outcome, details
	}
	r.Out.WarnOnce(fmt.Sprintf("%s ended with %s, so this attempt counts as interrupted; if it finishes its work first, add --finishes-on-stop", r.argv[0], details))
	return holdfast.RunInterrupted, details
}

func outcomeOf(j *job) (_ holdfast.Outcome, details string) {
	details = fmt.Sprintf("exit code %d", j.code)
	if !j.exited {
		details = "the command survived SIGKILL"
	} else if proc.Signaled(j.code) {
		details += fmt.Sprintf(" (%s)", proc.SignalName(syscall.Signal(j.code-exit.SignalBase)))
	}
	endedByItself := j.finishesOnStop && !proc.Signaled(j.code)
	switch cause := j.leases[0].Check(); {
	case j.rest.overdue != "":
		return holdfast.RunFailed, details + ", but its background processes had to be stopped: " + j.rest.overdue
	case errors.Is(cause, holdfast.ErrMaxHold), j.terminated && j.warnOnly:
		return holdfast.RunFailed, details + " after --max-hold"
	case errors.Is(cause, holdfast.ErrRevoked) && !j.warnOnly:
		return holdfast.RunFailed, details + " after the lock was revoked"
	case j.terminated, cause != nil && !j.warnOnly:
		return holdfast.RunFailed, details + " after the lock was lost"
	case j.code != 0 && j.stopSignal != nil && !endedByItself:
		return holdfast.RunInterrupted, details
	case j.code != 0:
		return holdfast.RunFailed, details
	}
	return holdfast.RunSucceeded, details
}
