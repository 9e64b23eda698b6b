package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
	"github.com/holdfast-go/holdfast/internal/cli/proc"
)

const (
	exitPollInterval = 10 * time.Millisecond // No signal reports that a process group is empty.
	killTimeout      = 10 * time.Second      // how long to wait for processes after SIGKILL
)

// job is a command that runs under a lease. It is used only by the goroutine that
// started the command.
type job struct {
	out        *output.Printer
	lease      *holdfast.Lease
	child      *proc.Child
	sigs       <-chan os.Signal
	grace      time.Duration
	warnOnly   bool             // --on-lost warn
	maxHold    <-chan time.Time // fires at --max-hold; nil without the flag
	nested     bool             // Ctrl-C reaches both this process and the command
	interrupts int
	unkillable bool // a process survived SIGKILL
}

// supervise waits for the command and returns the exit code. If the lease ends first
// and the command is terminated for that reason, terminated is true.
func (j *job) supervise() (code int, terminated bool) {
	lost := j.lease.Context().Done()
	var maxHold <-chan time.Time
	for {
		select {
		case <-lost:
			lost = nil
			if j.handleLoss(context.Cause(j.lease.Context())) {
				return exit.Lost, true
			}
			maxHold = j.maxHold // A lost lease no longer enforces --max-hold.
		case <-maxHold:
			j.handleLoss(holdfast.ErrMaxHold)
			return exit.Lost, true
		case <-j.child.Changes():
			status := j.child.Reap()
			if status.Exited {
				return status.Code, false
			}
			j.child.HandleStop(status.StopSignal)
		case s := <-j.sigs:
			j.handleSignal(s)
		case <-j.child.ResumeTimer():
			j.resume()
		case <-j.child.TerminalPoll():
			j.child.HandlesInterrupts() // Records a switch to raw mode.
		case <-j.child.Interrupts():
			if !j.child.HandlesInterrupts() && !j.countInterrupt() {
				j.emitSignal(os.Interrupt)
			}
		}
	}
}

// handleSignal handles a signal sent to this process. Terminal signals for a
// foreground command do not arrive here.
func (j *job) handleSignal(s os.Signal) {
	switch {
	case s == proc.SigCont:
		j.resume()
	case s == os.Interrupt && !j.nested && j.countInterrupt():
	default:
		j.emitSignal(s)
		j.child.Forward(s)
	}
}

func (j *job) emitSignal(s os.Signal) {
	j.out.Emit(output.Event{Event: "signal", Name: j.lease.Name(), Signal: proc.SignalName(s)})
}

// countInterrupt kills the command on the second interrupt and reports whether it
// did.
func (j *job) countInterrupt() bool {
	j.interrupts++
	if j.interrupts < 2 {
		return false
	}
	j.out.Warnf("second interrupt; killing the command")
	j.child.Kill()
	return true
}

// resume continues a stopped command. If the lease ended during the stop, the
// command must not run again, except with --on-lost warn.
func (j *job) resume() {
	if j.warnOnly || j.lease.Check() == nil {
		j.child.Resume()
	}
}

// handleLoss reacts to the end of the lease and reports whether it terminated the
// command.
func (j *job) handleLoss(cause error) bool {
	if j.warnOnly && !errors.Is(cause, holdfast.ErrMaxHold) {
		j.reportLoss(cause, "the command keeps running (--on-lost warn)")
		return false
	}
	j.reportLoss(cause, "terminating the command")
	if err := j.terminate(); err != nil {
		j.unkillable = true
		j.out.PrintError(&exit.Error{Code: exit.Lost, Err: err})
	}
	return true
}

func (j *job) reportLoss(cause error, action string) {
	text := describeLoss(j.lease.Name(), cause) + "; " + action
	if j.out.JSON {
		j.out.Emit(output.Event{Event: "lost", Name: j.lease.Name(), Token: j.lease.Token(), Message: text})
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
	return fmt.Sprintf("lock %q was lost and another process may acquire it", name)
}

// terminate sends SIGTERM and later SIGKILL to the command and its descendants, and
// waits for them to exit. It aims to finish before the store can grant the lock
// again.
func (j *job) terminate() error {
	left := time.Until(j.killAt())
	if left > 0 { // Otherwise Terminate would let a stopped command run without the lock.
		j.emitSignal(syscall.SIGTERM)
		j.child.Terminate()
	}
	kill := time.After(left)
	poll := time.NewTicker(exitPollInterval)
	defer poll.Stop()
	var killed time.Time
	for !j.child.Gone() {
		select {
		case <-j.child.Changes():
			if status := j.child.Reap(); status.Exited {
				j.out.Emit(output.Event{Event: "exited", Name: j.lease.Name(), Code: &status.Code})
			}
		case <-kill:
			j.emitSignal(syscall.SIGKILL)
			killed = time.Now()
			j.child.Kill()
		case <-poll.C:
			if !killed.IsZero() {
				j.child.Kill() // Kill processes that were forked since.
			}
		case s := <-j.sigs:
			if s == os.Interrupt {
				kill = time.After(0)
			}
		}
		if !killed.IsZero() && time.Since(killed) > killTimeout {
			return errors.New("a process of the command survived SIGKILL and may still run after the lock expires; find it with ps")
		}
	}
	return nil
}

// killAt returns when to send SIGKILL. The store keeps the lock for one grace period
// after the lease's deadline, so the period starts at the deadline. It starts now if
// the deadline is still ahead, or with --on-lost warn. Part of it is reserved for
// late timers on a busy machine.
func (j *job) killAt() time.Time {
	at := j.lease.Deadline()
	if now := time.Now(); now.Before(at) || j.warnOnly {
		at = now
	}
	reserve := max(j.grace/4, min(j.grace/2, 100*time.Millisecond))
	return at.Add(j.grace - reserve)
}
