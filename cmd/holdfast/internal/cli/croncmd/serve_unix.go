//go:build unix

package croncmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

var errStopping = errors.New("this replica is stopping")

// serve runs the daemon until a signal stops it.
func (cmd *command) serve() error {
	if os.Getpid() == 1 {
		return runAsInit(catch(daemonSignals))
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGPIPE) // Neither may end the daemon.
	file := &watcher{path: cmd.path}
	first := file.first()
	table, err := cmd.load(first.content, first.err)
	if err != nil {
		return err
	}
	file.loaded(first)
	if cmd.listen != "" {
		cmd.metrics = newMetrics()
	}
	sigs := catch(daemonSignals)
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)
	store := cmd.openStore(ctx, stop)
	defer store.Close()
	var inDoubt atomic.Bool // the file may still be refused
	stopHealth, err := cmd.serveHealth(ctx, store, inDoubt.Load)
	if err != nil {
		stop(nil)
		return err
	}
	defer stopHealth()

	children, hook := newChildren(cmd), cmd.startHook(hookTimeout)
	children.timeLeft = store.timeLeft
	config := cmd.daemonConfig(children)
	if config.Client = store.Client; cmd.onFailure != "" {
		config.OnFailure = hook.notify
	}
	daemon := cron.New(config)
	admission := daemon.Member.Admit(ctx, table.Jobs)
	select {
	case verdict := <-admission:
		if err := cmd.printEdits(verdict); err != nil {
			stop(nil)
			cmd.awaitHook(hook)
			return err
		}
	default:
		inDoubt.Store(true)
	}
	reloads, done := make(chan []*crontab.Job), make(chan struct{})
	cmd.reboot = table.Reboot
	rebooted := newChildren(cmd)
	cmd.logLoaded(table.Jobs)
	go func() {
		defer close(done)
		defer cmd.awaitHook(hook)
		var runs sync.WaitGroup
		runs.Go(func() { rebooted.runRebootLines(ctx, config) })
		daemon.Run(ctx, table.Jobs, reloads)
		runs.Wait()
	}()
	waits := &stopLog{children: children, rebooted: rebooted}
	reloader := &reloader{command: cmd, file: file, admit: daemon.Member.Admit, jobs: reloads}
	for checks := time.Tick(watchInterval); ; {
		select {
		case <-checks:
			if ctx.Err() != nil {
				waits.update()
			} else if v, ok := file.changed(); ok {
				reloader.noteChange(ctx, v)
			}
		case verdict := <-admission:
			inDoubt.Store(false)
			if err := cmd.printEdits(verdict); err != nil {
				stop(err)
			}
		case verdict := <-reloader.verdict:
			reloader.finish(ctx, verdict)
		case <-done:
			if cause := context.Cause(ctx); cause != errStopping {
				return cause
			}
			return nil
		case s := <-sigs:
			switch {
			case s == syscall.SIGHUP || s == syscall.SIGUSR2:
				reloader.reload(ctx, file.current())
			case ctx.Err() == nil:
				stop(errStopping)
				cmd.logf("stopping", "%s: starting no more jobs", proc.SignalName(s))
				waits.update()
			default:
				children.signal(s)
				rebooted.signal(s)
				time.AfterFunc(hookGrace, hook.abort)
			}
		}
		daemon.Member.SetRefused(file.refused)
	}
}

// daemonConfig lacks only the store and the hook.
func (cmd *command) daemonConfig(children *children) cron.Config {
	host, _ := os.Hostname()          // It only describes runs.
	file, _ := filepath.Abs(cmd.path) // likewise
	return cron.Config{
		Group: cmd.config.Group, Host: host, Version: cmd.version, File: file, MaxJobs: cmd.maxJobs,
		Now: time.Now, Log: cmd.log, Attempt: children.attempt,
	}
}

// daemonSignals are commands to the daemon, so it catches them even under nohup.
var daemonSignals = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR2}

func catch(list []os.Signal) <-chan os.Signal {
	sigs := make(chan os.Signal, 16)
	signal.Notify(sigs, list...)
	return sigs
}

func (cmd *command) logLoaded(jobs []*crontab.Job) {
	cmd.metrics.load(jobs)
	cmd.logf("loaded", "loaded %s from %s", output.Count(len(jobs), "job"), cmd.path)
}

func (cmd *command) logf(event, format string, args ...any) {
	cmd.log(output.Event{Event: event, Message: fmt.Sprintf(format, args...)})
}

// routineEvents are those that --quiet hides, apart from a success.
var routineEvents = []string{"loaded", "new", "repeat", "requested", "paused", "listening", "started", "stopping"}

func (cmd *command) log(e output.Event) {
	cmd.metrics.observe(e)
	switch {
	case cmd.out.Quiet && (slices.Contains(routineEvents, e.Event) || e.Outcome == holdfast.RunSucceeded):
	case cmd.out.JSON:
		e.Tick = e.Tick.UTC()
		cmd.out.Emit(e)
	default:
		head := time.Now().Format(time.RFC3339)
		if e.Name != "" {
			head += fmt.Sprintf(" %q", e.Name)
		}
		if !e.Tick.IsZero() {
			head += " tick " + e.Tick.Format(time.RFC3339)
		}
		cmd.out.Printf(e.Event, "%s: %s", head, e.Message)
	}
}
