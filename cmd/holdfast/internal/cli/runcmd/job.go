package runcmd

import (
	"cmp"
	"context"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// lease is the part of [holdfast.Lease] that a job needs.
type lease interface {
	Name() string
	Token() int64
	Context() context.Context
	Deadline() time.Time
	Check() error
}

// job is a command that runs under leases. It is not safe for concurrent use.
type job struct {
	out      *output.Printer
	leases   []lease // the first one names the job in events
	sigs     chan os.Signal
	borrows  <-chan nesting.Request
	grace    time.Duration
	warnOnly bool             // --on-lost warn
	maxHold  <-chan time.Time // fires at --max-hold; nil without the flag
	once     *holdfast.Run    // nil without --schedule and --every
	onStart  func()

	finishesOnStop bool
	leads          bool // the lock is that of an election

	child      *proc.Child
	lender     *nesting.Lender
	statuses   <-chan proc.Status // nil once the watchdog has died
	nested     bool               // Ctrl-C reaches both this process and the command
	deadline   time.Time          // the last one given to the watchdog
	interrupts int
	rest       remainder

	exited     bool
	code       int       // the command's exit code, once it has exited
	terminated bool      // the job was ended because a lease ended
	unkillable bool      // a process survived SIGKILL
	stopping   bool      // a signal has asked this process to exit, not to reload
	stopSignal os.Signal // the one that told the job to stop, or nil
}

// run runs the job to its end. It fails only if the command does not start.
func (j *job) run(s proc.Spec) (err error) {
	j.deadline = j.watchdogDeadline()
	s.Deadline = j.deadline
	if j.child, err = proc.Start(s, j.sigs); err != nil {
		return err
	}
	j.once.Begin()
	j.onStart()
	j.statuses, j.nested = j.child.Statuses(), s.Nested
	j.lender = nesting.NewLender(j.child)
	j.out.Emit(output.Event{Event: "started", Name: j.leases[0].Name(), Token: j.leases[0].Token(), PID: j.child.PID()})
	start := time.Now()
	j.supervise()
	j.child.Close(j.code > exit.SignalBase || j.terminated)
	if j.exited {
		j.out.Emit(output.Event{Event: "exited", Name: j.leases[0].Name(), Code: &j.code, Held: lockjson.Seconds(time.Since(start))})
	}
	return nil
}

// exitCode returns the exit code of the run.
func (j *job) exitCode() int {
	if j.terminated || j.rest.overdue != "" {
		return exit.Lost
	}
	return j.code
}

// firstEnded returns a lease that has ended, or nil.
func (j *job) firstEnded() lease {
	for _, l := range j.leases {
		if l.Check() != nil {
			return l
		}
	}
	return nil
}

// firstToEnd returns the lease with the earliest deadline.
func (j *job) firstToEnd() lease {
	return slices.MinFunc(j.leases, func(a, b lease) int { return a.Deadline().Compare(b.Deadline()) })
}

// supervise returns when the job is over.
func (j *job) supervise() {
	lost := make(chan lease, len(j.leases))
	for _, l := range j.leases {
		defer context.AfterFunc(l.Context(), func() { lost <- l })()
	}
	renewal := j.followRenewals()
	var maxHold, poll <-chan time.Time
	for !j.terminated {
		select {
		case l := <-lost:
			j.handleLoss(l, context.Cause(l.Context()))
			maxHold = j.maxHold // A lost lease no longer enforces --max-hold.
		case <-maxHold:
			j.handleLoss(j.leases[0], holdfast.ErrMaxHold)
		case <-renewal:
			renewal = j.followRenewals()
		case status := <-j.statuses:
			if j.handleStatus(status) {
				return
			}
			if j.exited {
				poll = time.After(j.rest.pollDelay())
			}
		case <-poll:
			if j.pollRemainder() {
				return
			}
			poll = time.After(j.rest.pollDelay())
		case request := <-j.borrows:
			j.lender.Answer(request)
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
		l := cmp.Or(j.firstEnded(), j.firstToEnd())
		j.handleLoss(l, cmp.Or(context.Cause(l.Context()), errStalled))
		return true
	case s.Signal != 0:
		j.noteSignal(s.Signal)
		return false
	case s.Unguarded:
		j.out.Printf("warning", "the watchdog process died; killing the command")
		j.kill(proc.All)
		j.code = cmp.Or(j.code, s.Code)
		return true
	case !s.Exited && j.exited: // The last descendant may have exited.
		return j.pollRemainder()
	case !s.Exited:
		j.child.HandleStop(s.StopSignal)
		return false
	}
	j.handlePendingSignals()
	if proc.Signaled(s.Code) {
		j.rest.signaled = true
	}
	if j.pollRemainder() {
		return true
	}
	j.child.WatchTerminal()
	return false
}

// handlePendingSignals is for a job that seems to be over. A signal may have reached its processes first.
func (j *job) handlePendingSignals() {
	for len(j.sigs) > 0 {
		j.handleSignal(<-j.sigs)
	}
	if j.child.Interrupted() {
		j.noteSignal(os.Interrupt)
	}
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
	j.noteSignal(s)
	j.stopping = j.stopping || isStopSignal(s)
	switch {
	case s == proc.SigCont:
		j.resume()
	case s == os.Interrupt && !j.nested && j.countInterrupt():
	case j.rest.waiting():
		j.emitSignal(s)
		j.child.ForwardToBackground(s)
	default:
		j.emitSignal(s)
		j.child.Forward(s)
	}
}

// noteSignal records that the job gets a signal, by whatever route.
func (j *job) noteSignal(s os.Signal) {
	if n, ok := proc.Terminating(s); ok {
		j.rest.noteSignal(n)
	}
	if isStopSignal(s) {
		j.stopSignal = s
	}
}

// isStopSignal reports whether s asks for an exit. Servers often reload on the other signals.
func isStopSignal(s os.Signal) bool {
	return s == os.Interrupt || s == syscall.SIGTERM || s == syscall.SIGQUIT
}

func (j *job) emitSignal(s os.Signal) {
	j.out.Emit(output.Event{Event: "signal", Name: j.leases[0].Name(), Signal: proc.SignalName(s)})
}

// countInterrupt kills the command on the second interrupt and reports whether it
// did.
func (j *job) countInterrupt() bool {
	j.noteSignal(os.Interrupt)
	j.stopping = true
	j.interrupts++
	if j.interrupts < 2 {
		return false
	}
	j.out.Warnf("second interrupt; killing the command")
	j.child.Kill(proc.All)
	if j.rest.waiting() {
		j.code = cmp.Or(j.code, exit.SignalBase+int(syscall.SIGKILL))
	}
	return true
}

// resume continues a stopped command. If a lease ended during the stop, the
// command must not run again, except with --on-lost warn.
func (j *job) resume() {
	if j.warnOnly || j.firstEnded() == nil {
		j.child.Resume()
	}
}
