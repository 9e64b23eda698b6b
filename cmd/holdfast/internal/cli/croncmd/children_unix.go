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

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// children runs each attempt as a "holdfast run", because a process can supervise only one job.
// If the daemon is killed, they finish under their own locks.
type children struct {
	*command
	signaled atomic.Bool

	// timeLeft returns how long an owner's lock lasts without a renewal, or 0 if that is unknown.
	// Only a manual run that takes the lock needs it.
	timeLeft func(name, owner string) time.Duration

	mu      sync.Mutex
	running map[*os.Process]bool
}

// self prepares a process of this program in a session of its own, which Ctrl-C does not reach.
func self(args []string) *exec.Cmd {
	return &exec.Cmd{
		Path: proc.Executable(), Args: slices.Concat(os.Args[:1], args),
		Stdout: os.Stdout, Stderr: os.Stderr, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
}

func newChildren(cmd *command) *children {
	return &children{command: cmd, running: map[*os.Process]bool{}}
}

// attempt implements cron.Config.Attempt.
func (cs *children) attempt(s cron.Start, started func(token int64)) cron.Result {
	a := &attempt{start: s, started: started, stopped: cs.signaled.Load, timeLeft: cs.timeLeft, log: func(e output.Event) {
		if e.Name, e.Manual = s.Job.Name, s.Manual; !s.Manual {
			e.Tick = s.Tick.Time
		}
		cs.log(e)
	}}
	err := cs.runChild(s, a.handle)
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
	if status := exited.Sys().(syscall.WaitStatus); status.Signaled() {
		return exit.SignalBase + int(status.Signal())
	}
	return exited.ExitCode()
}

func (cs *children) runChild(s cron.Start, handle func(output.Event)) error {
	if err := s.Job.CheckProgram(); err != nil {
		return err
	}
	events, childEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer events.Close()
	child := self(cs.childArgs(s))
	child.Env = slices.Concat(os.Environ(), cronchild.WrapEnv(jobEnv(s)), []string{"HOLDFAST_STORE=" + cs.config.Store})
	child.ExtraFiles = []*os.File{childEnd}
	err = cs.start(child)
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
		handle(e)
	}
}

func (cs *children) start(child *exec.Cmd) error {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.signaled.Load() {
		return errStopping
	}
	err := child.Start()
	if err == nil {
		cs.running[child.Process] = true
	}
	return err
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
