//go:build unix

package croncmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/orphan"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// recordGrace is how long a job that a forwarded signal has ended may wait for the store.
const recordGrace = 5 * time.Second

// children runs each attempt as a "holdfast run", because a process can supervise only one job.
// If the daemon is killed, they finish under their own locks.
type children struct {
	*command
	signaled atomic.Bool

	// timeLeft returns how long an owner's lock lasts without a renewal, or 0 if that is unknown.
	// Only a manual run that takes the lock needs it.
	timeLeft func(name, owner string) time.Duration

	mu      sync.Mutex
	running map[*os.Process]progress
}

// progress says how far a child has come.
type progress struct {
	job   *crontab.Job
	ended time.Time // of the job; the child then records its outcome
}

// self prepares a process of this program in a session of its own, which Ctrl-C does not reach.
func self(args []string) *exec.Cmd {
	return &exec.Cmd{
		Path: proc.Executable(), Args: slices.Concat(os.Args[:1], args),
		Stdout: os.Stdout, Stderr: os.Stderr, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
}

func newChildren(cmd *command) *children {
	return &children{command: cmd, running: map[*os.Process]progress{}}
}

// attempt implements cron.Config.Attempt.
func (cs *children) attempt(s cron.Start, started func(token int64)) cron.Result {
	a := &attempt{start: s, started: started, stopped: cs.signaled.Load, timeLeft: cs.timeLeft, log: func(e output.Event) {
		if e.Name, e.Manual = s.Job.Name, s.Manual; !s.Manual {
			e.Tick = s.Tick.Time
		}
		cs.log(e)
	}}
	reports := orphan.Reports{Daemon: os.Getpid(), Job: s.Job.Name, Run: s.Run, Locked: !s.Job.Unlocked(), Request: s.Request}
	if s.Job.Ping != nil {
		reports.Ping = s.Job.Ping.NewHandover()
		a.log = cs.withPings(s, reports.Ping, a.log)
	}
	err := cs.runChild(s, reports, a.handle)
	switch a.Code = exitCode(err); {
	case a.Attempt > 0 && a.Outcome == "":
		a.handle(output.Event{Event: "finished", Outcome: holdfast.RunInterrupted, Message: fmt.Sprintf("holdfast run ended with %v", err)})
	case a.Attempt == 0 && a.Reason == "" && err != nil:
		a.handle(output.Event{Event: "error", Message: fmt.Sprintf("the job did not start: %v", err)})
	}
	return a.Result
}

// exitCode converts the result of runChild as a shell would.
func exitCode(err error) int {
	exited, ok := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return 0
	case !ok:
		return exit.NotExecutable
	}
	return proc.StatusOf(exited.Sys().(syscall.WaitStatus)).Code
}

func (cs *children) runChild(s cron.Start, reports orphan.Reports, handle func(output.Event)) error {
	if err := s.Job.CheckProgram(); err != nil {
		return err
	}
	events, childEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer events.Close()
	child := self(cs.childArgs(s))
	child.Env = slices.Concat(os.Environ(), cronchild.WrapEnv(jobEnv(s)), secretsEnv(s.Job), []string{"HOLDFAST_STORE=" + cs.config.Store, reports.Env()})
	child.ExtraFiles = []*os.File{childEnd}
	err = cs.start(child, s.Job)
	childEnd.Close()
	if err != nil {
		return err
	}
	defer cs.forget(child.Process)
	for decoder := json.NewDecoder(events); ; {
		var e output.Event
		if decoder.Decode(&e) != nil {
			return child.Wait()
		}
		if e.Event == "finished" {
			cs.markEnded(child.Process, s.Job)
		}
		handle(e)
	}
}

func (cs *children) start(child *exec.Cmd, job *crontab.Job) error {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.signaled.Load() {
		return errStopping
	}
	err := child.Start()
	if err == nil {
		cs.running[child.Process] = progress{job: job}
	}
	return err
}

// markEnded notes that a child's job has ended. If a forwarded signal was used up for that, another
// one must end the child's wait for a store that is down.
func (cs *children) markEnded(p *os.Process, job *crontab.Job) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.running[p] = progress{job: job, ended: time.Now()}
	if cs.signaled.Load() && !job.Unlocked() {
		time.AfterFunc(recordGrace, func() { _ = p.Signal(syscall.SIGTERM) }) // It has usually exited.
	}
}

// waits returns the sorted names of the jobs that run, and of those whose outcome the store has not
// taken in the time of a request.
func (cs *children) waits() (running, stuck []string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, child := range cs.running {
		switch {
		case child.ended.IsZero():
			running = append(running, child.job.Name)
		case !child.job.Unlocked() && time.Since(child.ended) > connect.CloseTimeout:
			stuck = append(stuck, child.job.Name)
		}
	}
	slices.Sort(running)
	slices.Sort(stuck)
	return slices.Compact(running), stuck // Runs with --overlap share a name.
}

func (cs *children) forget(p *os.Process) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	delete(cs.running, p)
}

func (cs *children) signal(s os.Signal) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.signaled.Store(true)
	for p := range cs.running {
		_ = p.Signal(s) // It may have exited.
	}
}
