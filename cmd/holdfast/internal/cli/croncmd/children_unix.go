//go:build unix

package croncmd

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// children runs each attempt as a "holdfast run", because a process can supervise only one job.
// If the daemon is killed, they finish under their own locks.
type children struct {
	*command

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

// attempt implements cron.Config.Attempt.
func (cs *children) attempt(job *crontab.Job, tick time.Time, started func()) cron.Result {
	a := &attempt{log: func(e output.Event) {
		e.Name, e.Tick = job.Name, tick
		cs.log(e)
	}, started: started}
	switch err := cs.runChild(job, tick, a.handle); {
	case a.Attempt > 0 && a.Outcome == "":
		a.handle(output.Event{Event: "finished", Outcome: holdfast.RunInterrupted, Message: fmt.Sprintf("holdfast run ended with %v", err)})
	case a.Attempt == 0 && a.Reason == "":
		a.handle(output.Event{Event: "error", Message: fmt.Sprintf("the job did not start: %v", err)})
	}
	return a.Result
}

func (cs *children) runChild(job *crontab.Job, tick time.Time, handle func(output.Event)) error {
	if err := job.CheckProgram(); err != nil {
		return err
	}
	events, childEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer events.Close()
	child := self(slices.Concat(
		[]string{"run", "--json", "--no-wait", fmt.Sprintf("--%s=%d", cronchild.TickFlag, tick.Unix()), "--schedule", job.Schedule.String()},
		job.RunArgs(), []string{job.Name, "--"}, job.Argv()))
	child.Env = slices.Concat(os.Environ(), cronchild.WrapEnv(job.Env), []string{"HOLDFAST_STORE=" + cs.config.Store})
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
	for p := range cs.running {
		_ = p.Signal(s) // It may have exited.
	}
}

// An attempt turns a child's events into the log and a result. The child's exit code could be the job's.
type attempt struct {
	cron.Result
	log     func(output.Event)
	started func()

	number int
	begin  time.Time
}

func (a *attempt) handle(e output.Event) {
	switch e.Event {
	case "acquired":
		a.number = e.Attempt
	case "started":
		a.started()
		a.Attempt, a.begin = a.number, time.Now()
		e.Attempt, e.Message = a.number, fmt.Sprintf("attempt %d started (pid %d)", a.number, e.PID)
		a.log(e)
	case "finished":
		took := time.Since(a.begin)
		a.Outcome, e.Attempt, e.Held = e.Outcome, a.number, lockjson.Seconds(took)
		e.Message = fmt.Sprintf("attempt %d %s after %s (%s)", a.number, e.Outcome, duration.Brief(took), e.Message)
		a.log(e)
	case "held":
		a.Reason = "another process held the job's lock"
		if !e.StaysOutUntil.IsZero() {
			a.Reason = "the store lost its data, and the last holder may still have been working"
		}
	case "skipped":
		a.Reason = e.Message
	case "error":
		if a.Reason = e.Message; e.Code == nil || *e.Code != exit.Exhausted { // The daemon reports that.
			a.log(e)
		}
	case "warning", "lost", "staying_out":
		a.log(e)
	}
}
