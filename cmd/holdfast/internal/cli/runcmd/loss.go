package runcmd

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

const (
	exitPollInterval = 10 * time.Millisecond // No signal reports that a process group is empty.
	killTimeout      = 10 * time.Second      // how long to wait for processes after SIGKILL
)

// errStalled is the cause of a loss that only the watchdog noticed.
var errStalled = fmt.Errorf("%w: the process was paused or stalled", holdfast.ErrLost)

// handleLoss reacts to the end of a lease.
func (j *job) handleLoss(l lease, cause error) {
	if errors.Is(cause, holdfast.ErrMaxHold) {
		l = j.leases[0] // All reach it together.
	} else if j.warnOnly {
		j.reportLoss(l, cause, "the command keeps running (--on-lost warn)")
		return
	}
	j.reportLoss(l, cause, "terminating the command")
	if errors.Is(cause, holdfast.ErrMaxHold) && j.rest.waiting() {
		j.endRemainderAtMaxHold()
	} else {
		j.terminate(proc.All)
	}
	j.terminated = true
}

// endRemainderAtMaxHold spares daemons as the limit of a minute does, unless one uses the lock.
func (j *job) endRemainderAtMaxHold() {
	if work := j.backgroundWork(); len(work) > 0 {
		j.reportStop(work, "--max-hold")
	}
	if len(j.lender.Borrowers()) == 0 {
		j.terminate(proc.ExceptDaemons)
	}
	if len(j.lender.Borrowers()) > 0 { // A daemon may have become one meanwhile.
		j.terminate(proc.All)
	}
}

func (j *job) reportLoss(l lease, cause error, action string) {
	text := describeLoss(l.Name(), cause) + "; " + action
	if j.out.JSON {
		j.out.Emit(output.Event{Event: "lost", Name: l.Name(), Token: l.Token(), Message: text})
		return
	}
	j.out.Printf("lost", "%s", text)
}

// describeLoss explains why a lease ended, in the command's terms.
func describeLoss(name string, cause error) string {
	switch {
	case errors.Is(cause, holdfast.ErrMaxHold):
		return fmt.Sprintf("lock %q reached --max-hold", name)
	case errors.Is(cause, holdfast.ErrRevoked):
		return fmt.Sprintf("lock %q was revoked", name)
	}
	return fmt.Sprintf("lock %q was lost and another process may acquire it%s", name, lossReason(cause))
}

// lossReason returns the reason in an error that matches ErrLost, for the end of a message.
func lossReason(err error) string {
	if _, why, ok := strings.Cut(err.Error(), holdfast.ErrLost.Error()+": "); ok {
		return " (" + why + ")"
	}
	return ""
}

// terminate sends SIGTERM and later SIGKILL to the command and its descendants, and
// waits for them to exit. It aims to finish before the store can grant the lock
// again.
func (j *job) terminate(scope proc.Scope) {
	j.followRenewals()
	if left := time.Until(j.killAt()); left > 0 { // Otherwise a stopped command would run without the lock.
		j.emitSignal(syscall.SIGTERM)
		j.child.Terminate(scope)
		if j.awaitGone(scope, left) {
			return
		}
	}
	j.emitSignal(syscall.SIGKILL)
	j.kill(scope)
}

// kill kills the processes and waits for them to exit.
func (j *job) kill(scope proc.Scope) {
	for start := time.Now(); time.Since(start) < killTimeout; {
		j.child.Kill(scope) // Repeated for processes that were forked since.
		if j.awaitGone(scope, exitPollInterval) {
			return
		}
	}
	j.unkillable = true
	err := errors.New("a process of the command survived SIGKILL and may still run after the lock expires; find it with ps")
	j.out.PrintError(&exit.Error{Code: exit.Lost, Err: err})
}

// awaitGone reports whether the processes exited before the timeout or an interrupt.
func (j *job) awaitGone(scope proc.Scope, timeout time.Duration) bool {
	expired, poll := time.After(timeout), time.Tick(exitPollInterval)
	for !j.exited || !j.child.Gone(scope) {
		select {
		case status := <-j.statuses:
			j.record(status)
		case request := <-j.borrows: // The command's cleanup may need the lock.
			j.lender.Answer(request)
		case <-j.child.Changes():
			j.child.Reap()
		case <-poll:
		case <-expired:
			return false
		case s := <-j.sigs:
			j.stopping = j.stopping || isStopSignal(s)
			if s == os.Interrupt {
				return false
			}
		}
	}
	return true
}

// killAt returns when to send SIGKILL. The store keeps the lock for one grace period
// after the lease's deadline, so the period starts at the deadline. It starts now if
// the deadline is still ahead, or with --on-lost warn.
func (j *job) killAt() time.Time {
	at := j.firstToEnd().Deadline()
	if now := time.Now(); now.Before(at) || j.warnOnly {
		at = now
	}
	return at.Add(j.grace - j.reserve())
}

// reserve returns the part of the grace period that allows for late timers on a busy
// machine.
func (j *job) reserve() time.Duration {
	return max(j.grace/4, min(j.grace/2, 100*time.Millisecond))
}

// watchdogDeadline returns when the watchdog kills the job if this process is stopped.
// That is shortly after this process would have done so.
func (j *job) watchdogDeadline() time.Time {
	if j.warnOnly {
		return time.Time{}
	}
	return j.firstToEnd().Deadline().Add(j.grace - j.reserve()*3/4)
}

// followRenewals passes a new deadline to the watchdog. It returns when to call it
// again, which is sooner as the deadline approaches.
func (j *job) followRenewals() <-chan time.Time {
	if j.warnOnly {
		return nil
	}
	if at := j.watchdogDeadline(); at.After(j.deadline) {
		j.deadline = at
		j.child.SetDeadline(at)
	}
	return time.After(max(time.Until(j.deadline)/20, time.Millisecond))
}
