package runcmd

import (
	"fmt"
	"runtime"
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

	// maxSleepWait limits the wait for processes that only sleep. A script that kills its own timer or
	// heartbeat leaves one behind, which may last for hours and can start no work.
	maxSleepWait = 10 * time.Second
)

// remainder is what keeps a job running after its command has exited: its other processes
// except daemons, and nested runs of the same lock.
type remainder struct {
	since     time.Time // when the wait for the remainder began
	announced bool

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

// awaitRemainder is pollRemainder for a job that may take its time.
func (j *job) awaitRemainder() (over bool) {
	var idle string
	if time.Since(j.rest.since) >= maxSleepWait {
		idle = "sleep"
	}
	p, found := j.child.Background(idle)
	if !found {
		borrowers := j.lender.Borrowers()
		if len(borrowers) == 0 {
			return true
		}
		p = proc.Process{PID: borrowers[0], Name: "a nested run"}
	}
	if !j.rest.announced && time.Since(j.rest.since) >= announceAfter {
		j.rest.announced = true
		j.out.Warnf("%s", describeWait(j.leases[0].Name(), p, found))
	}
	return false
}

func describeWait(name string, p proc.Process, couldBeDaemon bool) string {
	text := fmt.Sprintf("the command has exited, but lock %q stays held until its background processes end", name)
	switch {
	case p.Name != "":
		text += fmt.Sprintf(", such as %s (pid %d)", p.Name, p.PID)
	case p.PID != 0:
		text += fmt.Sprintf(", such as pid %d", p.PID)
	}
	if couldBeDaemon && runtime.GOOS != "windows" {
		text += "; start a daemon with setsid"
	}
	return text
}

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
	case waited >= min(j.grace/2, maxTermDelay) && !j.rest.termed:
		j.rest.termed = true
		j.child.Terminate(proc.ExceptDaemons)
		return false
	default:
		return false
	}
	if len(j.lender.Borrowers()) > 0 && !j.unkillable { // They are daemons.
		j.terminate()
	}
	return true
}
