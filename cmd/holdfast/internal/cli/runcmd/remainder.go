package runcmd

import (
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
)

const (
	remainderPollInterval = 25 * time.Millisecond
	maxTermDelay          = 2 * time.Second
	leftoverWait          = 200 * time.Millisecond // for helpers such as tee, which exit just after the command
)

// remainder is what keeps a job running after its command has exited: nested runs of
// the same lock and, if a signal ended the command, its other processes.
type remainder struct {
	borrowers []int // the process IDs of those nested runs
	signaled  bool
	since     time.Time // when the job began to end after a signal
	termed    bool
}

// lend reports whether the job will last until the process exits.
func (j *job) lend(pid int) bool {
	if !j.child.Contains(pid) {
		return false
	}
	j.rest.borrowers = append(j.liveBorrowers(), pid)
	return true
}

func (j *job) liveBorrowers() []int {
	j.rest.borrowers = slices.DeleteFunc(j.rest.borrowers, func(pid int) bool { return !j.child.Contains(pid) })
	return j.rest.borrowers
}

// pollRemainder reports whether the job is over. It is called repeatedly after the
// command has exited.
//
// A shell often dies of a signal before its children do. They get the grace period to
// exit. SIGTERM is delayed, so that it does not cut short the handling of that signal.
func (j *job) pollRemainder() (over bool) {
	if !j.rest.signaled {
		return len(j.liveBorrowers()) == 0
	}
	if j.rest.since.IsZero() {
		j.rest.since = time.Now()
	}
	switch waited := time.Since(j.rest.since); {
	case j.child.Gone(proc.ExceptDaemons):
	case waited >= j.grace:
		j.out.Warnf("killing the processes that outlived the command by %v; raise --kill-grace to give them longer", duration.Format(j.grace))
		j.emitSignal(syscall.SIGKILL)
		j.kill(proc.ExceptDaemons)
	case waited >= min(j.grace/2, maxTermDelay) && !j.rest.termed:
		j.rest.termed = true
		if j.code == 0 { // The signal may have been a reload long ago.
			j.out.Warnf("terminating the processes that outlived the command, because the run received a signal; start a daemon with setsid")
		}
		j.child.Terminate(proc.ExceptDaemons)
		return false
	default:
		return false
	}
	if len(j.liveBorrowers()) > 0 && !j.unkillable { // They are daemons.
		j.terminate()
	}
	return true
}

// warnAboutLeftovers reports work that goes on after the run. Call it when the watchdog has exited.
func (j *job) warnAboutLeftovers() {
	for start := time.Now(); !j.unkillable && j.child.LeftProcesses(); time.Sleep(leftoverWait / 4) {
		if time.Since(start) >= leftoverWait {
			j.out.Warnf("the job left processes behind, which its lock and its outcome do not cover; keep the work in the foreground, without &")
			return
		}
	}
}
