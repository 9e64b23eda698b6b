package runcmd

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
)

const (
	minPollDelay  = 2 * time.Millisecond // A daemon leaves the session at once.
	maxPollDelay  = 250 * time.Millisecond
	announceAfter = time.Second
	maxTermDelay  = 2 * time.Second

	// maxBackgroundWait is how long the processes of a command that has succeeded may go on without
	// --max-hold. A forgotten helper looks like work, and would keep the lock forever.
	maxBackgroundWait = time.Minute

	maxNamedProcesses = 5
)

// remainder is what keeps a job running after its command has exited: its other processes
// except daemons, and nested runs of the same lock.
type remainder struct {
	since     time.Time // when the wait for the remainder began
	announced bool
	stoppedAt time.Time // when its processes got SIGTERM, without a signal to the job
	overdue   string    // the processes that were stopped although the command had succeeded

	signaled   bool           // the job has had a signal that normally terminates
	lateSignal syscall.Signal // the last such signal during the wait
	signaledAt time.Time      // when that one came
	endingAt   time.Time      // when the job began to end after a signal
	termed     bool
}

func (r *remainder) waiting() bool { return !r.since.IsZero() }

func (r *remainder) noteSignal(n syscall.Signal) {
	r.signaled = true
	if r.waiting() {
		r.lateSignal, r.signaledAt = n, time.Now()
	}
}

// pollDelay grows with the wait, and starts again after a signal.
func (r *remainder) pollDelay() time.Duration {
	return pollDelayAfter(min(time.Since(r.since), time.Since(r.signaledAt)))
}

func pollDelayAfter(waited time.Duration) time.Duration {
	return min(max(waited/10, minPollDelay), maxPollDelay)
}

// pollRemainder reports whether the job is over. It is called repeatedly after the
// command has exited.
func (j *job) pollRemainder() (over bool) {
	first := !j.rest.waiting()
	if first {
		j.rest.since = time.Now()
	}
	if j.isEnding() {
		over = j.endRemainder()
	} else {
		over = j.awaitRemainder()
	}
	if !over || first {
		return over
	}
	j.handlePendingSignals()
	if j.code == 0 && j.wasCutShort() {
		j.code = exit.SignalBase + int(j.rest.lateSignal)
	}
	return true
}

// isEnding reports whether a signal or a leader's failure has ended the job. If the command
// has succeeded, the signal may have been a reload, and its work in the background must go on.
func (j *job) isEnding() bool {
	toldToStop := j.stopSignal != nil && !j.finishesOnStop
	mustNotLinger := j.rest.signaled || j.leads // A crashed leader's children would prevent the failover.
	return toldToStop || (mustNotLinger && j.code != 0)
}

// wasCutShort reports whether a signal has ended the remainder, whose exit codes are unknown.
func (j *job) wasCutShort() bool {
	if j.rest.lateSignal == 0 {
		return false
	}
	if isStopSignal(j.rest.lateSignal) {
		return !j.finishesOnStop
	}
	return j.isEnding() || time.Since(j.rest.signaledAt) < j.grace
}

// backgroundWork returns the remainder's processes, except daemons and a lone sleep.
func (j *job) backgroundWork() []proc.Process {
	borrowers := j.lender.Borrowers()
	return j.child.Background(func(p proc.Process) bool { return !p.OnlySleeps() || slices.Contains(borrowers, p.PID) })
}

// awaitRemainder is pollRemainder for a job whose command has ended by itself.
func (j *job) awaitRemainder() (over bool) {
	work, waited := j.backgroundWork(), time.Since(j.rest.since)
	if len(work) == 0 {
		return j.awaitDaemons(waited)
	}
	failed := j.code != 0 && waited >= j.termDelay()
	overdue := j.maxHold == nil && waited >= maxBackgroundWait
	switch {
	case failed, overdue:
		j.stopBackgroundWork(work)
	case j.code == 0 && waited >= announceAfter && !j.rest.announced:
		j.rest.announced = true
		j.out.Warnf("the command has exited, but lock %q stays held until its background processes end, such as %s; %s",
			j.leases[0].Name(), describeProcesses(work), backgroundRemedy())
	}
	return false
}

// awaitDaemons is awaitRemainder once the background work is gone. A daemon that is a nested run
// has asked for the lock, and keeps it without a limit like any other run.
func (j *job) awaitDaemons(waited time.Duration) (over bool) {
	borrowers := j.lender.Borrowers()
	patience := announceAfter
	if j.out.Quiet {
		patience = maxBackgroundWait
	}
	if len(borrowers) > 0 && waited >= patience {
		j.out.WarnOnce(fmt.Sprintf("the command has exited, but lock %q stays held until a nested run ends (pid %d)", j.leases[0].Name(), borrowers[0]))
	}
	if len(borrowers) == 0 && j.code != 0 {
		j.child.Kill(proc.ExceptDaemons) // Only a lone sleep can be left.
	}
	return len(borrowers) == 0
}

// stopBackgroundWork is called until the work is gone. It never gives up on a process, as one under
// sudo, because that would go on beside the next holder.
func (j *job) stopBackgroundWork(work []proc.Process) {
	switch waited := time.Since(j.rest.stoppedAt); {
	case j.rest.stoppedAt.IsZero():
		j.rest.stoppedAt = time.Now()
		j.reportStop(work, duration.Format(maxBackgroundWait))
		j.emitSignal(syscall.SIGTERM)
		j.child.Terminate(proc.ExceptDaemons)
	case waited >= j.grace+killTimeout:
		j.out.WarnOnce(fmt.Sprintf("lock %q stays held, because a background process has survived SIGKILL; end %s", j.leases[0].Name(), describeProcesses(work[:1])))
		fallthrough
	case waited >= j.grace:
		j.child.Kill(proc.ExceptDaemons)
	}
}

// reportStop says why the work is being stopped. If the command has succeeded, it makes the run fail.
func (j *job) reportStop(work []proc.Process, limit string) {
	if j.code != 0 {
		j.out.Warnf("the command has failed; stopping its background processes: %s", describeProcesses(work))
		return
	}
	j.rest.overdue = describeProcesses(work)
	j.out.PrintError(exit.Errorf(exit.Lost, "stopping the processes that the command has left in the background, because they still run after %s: %s; %s",
		limit, j.rest.overdue, backgroundRemedy()))
}

func describeProcesses(list []proc.Process) string {
	var names []string
	for _, p := range list[:min(len(list), maxNamedProcesses)] {
		name := cmp.Or(p.Name, "a process")
		if p.PID != 0 {
			name += fmt.Sprintf(" (pid %d)", p.PID)
		}
		names = append(names, name)
	}
	if others := len(list) - len(names); others > 0 {
		names = append(names, fmt.Sprintf("and %d more", others))
	}
	return strings.Join(names, ", ")
}

func backgroundRemedy() string {
	if runtime.GOOS == "windows" { // It kills daemons.
		return "let the command wait for them or end them"
	}
	return "end the script with wait, kill a helper with its children, or start a daemon with setsid CMD >/dev/null 2>&1"
}

// termDelay lets a daemon leave the session, and a helper such as tee write its last lines.
func (j *job) termDelay() time.Duration { return min(j.grace/2, maxTermDelay) }

// endRemainder is pollRemainder for a job that is ending.
//
// A shell often dies of a signal before its children do. They get the grace period to
// exit. SIGTERM is delayed, so that it does not cut short the handling of that signal.
func (j *job) endRemainder() (over bool) {
	if j.rest.endingAt.IsZero() {
		j.rest.endingAt = time.Now()
	}
	switch waited := time.Since(j.rest.endingAt); {
	case j.child.Gone(proc.ExceptDaemons):
	case waited >= j.grace:
		j.out.Warnf("killing the processes that outlived the command by %v; raise --kill-grace to give them longer", duration.Format(j.grace))
		j.emitSignal(syscall.SIGKILL)
		j.kill(proc.ExceptDaemons)
	case !j.rest.termed && (waited >= j.termDelay() || len(j.backgroundWork()) == 0):
		j.rest.termed = true
		j.child.Terminate(proc.ExceptDaemons)
		return false
	default:
		return false
	}
	if len(j.lender.Borrowers()) > 0 && !j.unkillable { // They are daemons.
		j.terminate(proc.All)
	}
	return true
}
