package runcmd

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// recordOutcome stores how a run with --every ended. The job is nil if it did not start.
// Call it before the release, or show would briefly list the run as interrupted.
func (r *runner) recordOutcome(j *job) {
	if r.Periodic == nil {
		return
	}
	if err := r.Periodic.Report(outcomeOf(j)); err != nil {
		r.Out.Warnf("%v", err)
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
