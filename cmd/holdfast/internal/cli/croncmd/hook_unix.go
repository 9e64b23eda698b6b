//go:build unix

package croncmd

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	hookTimeout    = time.Minute
	hookGrace      = 10 * time.Second // what remains of that after a second signal
	maxHooks       = 4                // at once
	maxQueuedHooks = 1000
)

// A hook runs the command of --on-failure.
type hook struct {
	*command
	timeout time.Duration
	queue   chan failure
	workers sync.WaitGroup
	abort   context.CancelFunc
}

type failure struct {
	name string
	run  holdfast.RunInfo
}

func (cmd *command) startHook(timeout time.Duration) *hook {
	ctx, abort := context.WithCancel(context.Background())
	h := &hook{command: cmd, timeout: timeout, queue: make(chan failure, maxQueuedHooks), abort: abort}
	for range maxHooks {
		h.workers.Go(func() {
			for f := range h.queue {
				h.run(ctx, f)
			}
		})
	}
	return h
}

// notify implements cron.Config.OnFailure.
func (h *hook) notify(name string, run holdfast.RunInfo) {
	select {
	case h.queue <- failure{name, run}:
	default:
		h.warn(failure{name, run}, fmt.Sprintf("did not run, because %d reports were waiting for it", maxQueuedHooks))
	}
}

// close gives the remaining reports the time of one.
func (h *hook) close() {
	close(h.queue)
	defer time.AfterFunc(h.timeout, h.abort).Stop()
	h.workers.Wait()
}

func (h *hook) run(running context.Context, f failure) {
	ctx, cancel := context.WithTimeout(running, h.timeout)
	defer cancel()
	c := exec.CommandContext(ctx, hookShell, "-c", h.onFailure)
	c.Stdout, c.Stderr, c.SysProcAttr = os.Stdout, os.Stderr, &syscall.SysProcAttr{Setsid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.Env = append(os.Environ(), "HOLDFAST_STORE="+h.config.Store)
	for name, value := range map[string]string{
		"JOB": f.name, "TICK": f.run.Tick.Format(time.RFC3339), "OUTCOME": string(f.run.Outcome), "ATTEMPT": strconv.Itoa(f.run.Attempt),
		"HOST": f.run.Host, "DETAILS": record.MaskSecrets(f.run.Details), "OUTPUT": f.run.Output,
	} {
		c.Env = append(c.Env, "HOLDFAST_"+name+"="+strings.ReplaceAll(value, "\x00", ""))
	}
	switch err := c.Run(); {
	case err == nil:
	case running.Err() != nil:
		h.warn(f, "did not finish, because this replica is stopping")
	case ctx.Err() != nil:
		h.warn(f, "was killed after "+duration.Format(h.timeout))
	default:
		h.warn(f, "failed: "+err.Error())
	}
}

func (h *hook) warn(f failure, text string) {
	h.log(output.Event{Event: "warning", Name: f.name, Tick: f.run.Tick, Message: "the command of --on-failure " + text})
}
