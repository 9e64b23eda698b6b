package cli

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/cli/borrow"
	"github.com/holdfast-go/holdfast/internal/cli/exit"
	"github.com/holdfast-go/holdfast/internal/cli/output"
	"github.com/holdfast-go/holdfast/internal/cli/proc"
)

// lease is the part of [holdfast.Lease] that a job needs.
type lease interface {
	Name() string
	Token() int64
	Context() context.Context
	Deadline() time.Time
	Check() error
}

// job is a command that runs under a lease. It is not safe for concurrent use.
type job struct {
	out      *output.Printer
	lease    lease
	sigs     chan os.Signal
	borrows  <-chan borrow.Request
	grace    time.Duration
	warnOnly bool             // --on-lost warn
	maxHold  <-chan time.Time // fires at --max-hold; nil without the flag

	child      *proc.Child
	statuses   <-chan proc.Status // nil once the watchdog has died
	nested     bool               // Ctrl-C reaches both this process and the command
	deadline   time.Time          // the last one given to the watchdog
	interrupts int
	rest       remainder

	exited     bool
	code       int  // the command's exit code, once it has exited
	terminated bool // the job was ended because the lease ended
	unkillable bool // a process survived SIGKILL
}

// run runs the job to its end. It fails only if the command does not start.
func (j *job) run(s proc.Spec) (err error) {
	j.deadline = j.watchdogDeadline()
	s.Deadline = j.deadline
	if j.child, err = proc.Start(s, j.sigs); err != nil {
		return err
	}
	j.statuses, j.nested = j.child.Statuses(), s.Nested
	j.out.Emit(output.Event{Event: "started", Name: j.lease.Name(), Token: j.lease.Token(), PID: j.child.PID()})
	start := time.Now()
	j.supervise()
	j.child.Close(j.code > exit.SignalBase || j.terminated)
	if j.exited {
		j.out.Emit(output.Event{Event: "exited", Name: j.lease.Name(), Code: &j.code, Held: output.Seconds(time.Since(start))})
	}
	return nil
}

// exitCode returns the exit code of the run.
func (j *job) exitCode() int {
	if j.terminated {
		return exit.Lost
	}
	return j.code
}

// supervise returns when the job is over.
func (j *job) supervise() {
	lost := j.lease.Context().Done()
	renewal := j.followRenewals()
	var maxHold, poll <-chan time.Time
	for !j.terminated {
		select {
		case <-lost:
			lost = nil
			j.handleLoss(context.Cause(j.lease.Context()))
			maxHold = j.maxHold // A lost lease no longer enforces --max-hold.
		case <-maxHold:
			j.handleLoss(holdfast.ErrMaxHold)
		case <-renewal:
			renewal = j.followRenewals()
		case status := <-j.statuses:
			if j.handleStatus(status) {
				return
			}
			if j.exited {
				poll = time.Tick(remainderPollInterval)
			}
		case <-poll:
			if j.pollRemainder() {
				return
			}
		case request := <-j.borrows:
			request.Reply <- j.lend(request.PID)
		case <-j.child.Changes():
			j.child.Reap()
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

// handleStatus reacts to a change in the command's state and reports whether the job
// is over.
func (j *job) handleStatus(s proc.Status) (over bool) {
	j.record(s)
	switch {
	case s.Expired:
		j.handleLoss(cmp.Or(context.Cause(j.lease.Context()), errStalled))
		return true
	case s.Signaled:
		j.rest.signaled = true
		return false
	case s.Unguarded:
		j.out.Printf("warning", "the watchdog process died; killing the command")
		j.kill(proc.All)
		return true
	case !s.Exited:
		j.child.HandleStop(s.StopSignal)
		return false
	}
	for len(j.sigs) > 0 { // A signal may have reached the command first.
		j.handleSignal(<-j.sigs)
	}
	if j.child.Interrupted() || proc.Signaled(s.Code) {
		j.rest.signaled = true
	}
	if j.pollRemainder() {
		return true
	}
	j.child.WatchTerminal()
	return false
}

func (j *job) record(s proc.Status) {
	if s.Exited && !j.exited {
		j.exited, j.code = true, s.Code
	}
	if s.Unguarded {
		j.statuses = nil
	}
}

// handleSignal handles a signal sent to this process. Terminal signals for a
// foreground command do not arrive here.
func (j *job) handleSignal(s os.Signal) {
	if _, ok := proc.Terminating(s); ok {
		j.rest.signaled = true
	}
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
	j.rest.signaled = true
	j.interrupts++
	if j.interrupts < 2 {
		return false
	}
	j.out.Warnf("second interrupt; killing the command")
	j.child.Kill(proc.All)
	return true
}

// resume continues a stopped command. If the lease ended during the stop, the
// command must not run again, except with --on-lost warn.
func (j *job) resume() {
	if j.warnOnly || j.lease.Check() == nil {
		j.child.Resume()
	}
}
