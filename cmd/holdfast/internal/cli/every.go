package cli

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// checkEvery validates --every and the flags beside it.
func (r *runFlags) checkEvery(c *cobra.Command) error {
	if r.every == 0 {
		return nil
	}
	for _, name := range []string{"shared", "write", "limit", "permits", "also", "at-least", "fair"} {
		if f := c.Flags().Lookup(name); f.Changed && f.Value.String() != "false" {
			return exit.Usagef("--every and --%s cannot be used together", name)
		}
	}
	if r.every < holdfast.MinPeriod || r.every > holdfast.MaxPeriod {
		return exit.Usagef("--every %v is out of range; use 1s to 366d", r.every)
	}
	return nil
}

// startFunc adapts a method of [holdfast.Once].
func (r *runner) startFunc(start func(context.Context) (*holdfast.Run, error)) lockFunc {
	return single(func(ctx context.Context) (_ *holdfast.Lease, err error) {
		if r.periodic, err = start(ctx); err != nil {
			return nil, err
		}
		return r.periodic.Lease, nil
	})
}

// reportSkipped ends a run that is not due. It prints text only to a terminal, because cron
// mails any output.
func (r *runner) reportSkipped(skip *holdfast.NotDueError) error {
	text := fmt.Sprintf("%v; %s did not run", skip, r.argv[0])
	r.out.Emit(output.Event{Event: "skipped", Name: r.name, Due: new(skip.Due.UTC().Round(time.Millisecond)), Message: text})
	if !r.out.JSON && r.out.ShowsProgress() {
		r.out.Printf("skipped", "%s", text)
	}
	return exit.Silent(0)
}

// recordOutcome stores how a run with --every ended. The job is nil if it did not start.
// Call it before the release, or show would briefly list the run as interrupted.
func (r *runner) recordOutcome(j *job) {
	if r.periodic == nil {
		return
	}
	if err := r.periodic.Report(outcomeOf(j)); err != nil {
		r.out.Warnf("%v", err)
	}
}

func outcomeOf(j *job) (_ holdfast.Outcome, details string) {
	if j == nil {
		return holdfast.RunFailed, "the command did not start"
	}
	details = fmt.Sprintf("exit code %d", j.code)
	if !j.exited {
		details = "the command survived SIGKILL"
	} else if proc.Signaled(j.code) {
		details += fmt.Sprintf(" (%s)", proc.SignalName(syscall.Signal(j.code-exit.SignalBase)))
	}
	switch cause := j.leases[0].Check(); {
	case errors.Is(cause, holdfast.ErrMaxHold), j.terminated && j.warnOnly:
		return holdfast.RunFailed, details + " after --max-hold"
	case errors.Is(cause, holdfast.ErrRevoked) && !j.warnOnly:
		return holdfast.RunFailed, details + " after the lock was revoked"
	case j.terminated, cause != nil && !j.warnOnly:
		return holdfast.RunFailed, details + " after the lock was lost"
	case j.code != 0:
		return holdfast.RunFailed, details
	}
	return holdfast.RunSucceeded, details
}
