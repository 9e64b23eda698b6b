//go:build unix

package proc

import (
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/watchdog"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const killedCode = exit.SignalBase + int(syscall.SIGKILL)

// Child is a running command and its descendants. It is not safe for concurrent use.
type Child struct {
	pid         int
	nested      bool        // the command shares this process's group
	signalGroup bool        // Forward signals the command's group
	signalTree  bool        // Forward sends SIGTERM to all of a nested command
	passStops   bool        // SIGTTIN, SIGTTOU and SIGCONT are forwarded, because there is no job control
	adopts      atomic.Bool // the watchdog runs and adopts orphans
	childless   atomic.Bool // it has reported that it has no child
	reaped      atomic.Bool // it has reported the command's exit
	told        tree.Told
	exited      bool // set by WatchTerminal
	watchdog    *watchdog.Watchdog
	statuses    chan Status
	changes     chan os.Signal   // receives SIGCHLD
	sigs        chan os.Signal   // receives the signals sent to this process
	tty         *terminal        // nil if nested or without a controlling terminal
	relay       interruptRelay   // runs while the command has the terminal
	preexisting []int            // children of a program that ran holdfast with exec
	resumeTimer <-chan time.Time // see ResumeTimer
	stopSignal  syscall.Signal   // stops this process's group, unless the group is orphaned
}

// Start starts the command under a watchdog; sigs is the channel from CatchSignals.
// Its errors carry exit codes.
func Start(s Spec, sigs chan os.Signal) (*Child, error) {
	adopts := tree.AdoptOrphans() // The watchdog may die.
	preexisting, _ := tree.ChildrenOf(os.Getpid())
	c := &Child{
		nested: s.Nested, signalGroup: !s.Nested && !s.NoGroupSignals, sigs: sigs,
		signalTree: s.Nested && !s.NoGroupSignals, told: tree.Told{},
		statuses: make(chan Status), changes: make(chan os.Signal, 1), preexisting: preexisting,
	}
	c.adopts.Store(adopts)
	signal.Notify(c.changes, syscall.SIGCHLD)
	if !s.Nested {
		c.tty = openTerminal()
	}
	if c.passStops = s.Server && !hasTerminal(); c.passStops {
		catch(sigs, []os.Signal{syscall.SIGTTIN, syscall.SIGTTOU})
	}
	foreground := c.tty.startsInForeground()
	err := execute(s, func(path string, args []string) (err error) {
		path, args = withOwnPID(path, args, s.Env)
		c.watchdog, err = watchdog.Start(Executable(), watchdog.Command{
			Path: path, Args: args, Env: s.Env, Inherit: s.Inherit, Deadline: s.Deadline, WholeJob: !s.NoGroupSignals,
			Stdout: s.Stdout, Stderr: s.Stderr,
			OwnGroup: !s.Nested, Foreground: foreground, SignalGroup: c.signalGroup,
			Server: s.Server, KeepFiles: s.Server && len(s.Inherit) > 0,
		})
		return err
	})
	if err != nil {
		if foreground {
			c.tty.cancelForeground()
		}
		return nil, c.failStart(s, err)
	}
	c.pid = c.watchdog.CommandPID
	go c.readStatuses()
	c.initJobControl(foreground)
	c.relay = interruptRelay{tty: c.tty, group: c.pid, disabled: c.tty == nil}
	if foreground {
		c.relay.ensureRunning()
	}
	return c, nil
}

func (c *Child) failStart(s Spec, err error) error {
	switch {
	case errors.Is(err, watchdog.ErrExpired):
		return exit.Errorf(exit.Lost, "the lock was lost; %s did not run", s.Args[0])
	case errors.Is(err, watchdog.ErrDied):
		tree.Tree{Unrelated: c.preexisting}.Kill()
		return lockerr.Matching(exit.Errorf(killedCode, "%v while it started %s", err, s.Args[0]), ErrMayHaveRun)
	}
	return startError(s, err)
}

// readStatuses runs until the watchdog dies or is dismissed.
func (c *Child) readStatuses() {
	defer close(c.statuses)
	for {
		switch m, err := c.watchdog.Next(); {
		case err != nil:
			c.adopts.Store(false)
			c.statuses <- Status{Unguarded: true, Exited: true, Code: killedCode}
			return
		case m.Kind == watchdog.MsgExpired:
			c.statuses <- Status{Expired: true}
		case m.Kind == watchdog.MsgSignaled:
			c.statuses <- Status{Signal: syscall.Signal(m.Value)}
		case m.Kind == watchdog.MsgTerm && m.Value == 0:
			c.statuses <- Status{Term: toWatchdog}
		case m.Kind == watchdog.MsgTerm:
			c.statuses <- Status{Term: toWatchdog | noWitness}
		case m.Kind == watchdog.MsgWitnessTerm:
			c.statuses <- Status{Term: toWitness}
		case m.Kind == watchdog.MsgChildless:
			c.childless.Store(true)
			c.statuses <- Status{}
		default:
			status := StatusOf(syscall.WaitStatus(m.Value))
			c.reaped.Store(status.Exited)
			c.statuses <- status
		}
	}
}

// SetDeadline replaces Spec.Deadline.
func (c *Child) SetDeadline(t time.Time) { c.watchdog.SetDeadline(t) }

// Changes returns a channel that is ready when Reap should be called.
func (c *Child) Changes() <-chan os.Signal { return c.changes }

// Reap collects exited helpers and adopted orphans. It does not block.
func (c *Child) Reap() {
	for {
		var ws syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &ws, syscall.WNOHANG|syscall.WUNTRACED, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil || pid == 0:
			return
		case pid == c.watchdog.PID && ws.Stopped():
			syscall.Kill(pid, syscall.SIGCONT)
		case pid == c.relay.pid && ws.Stopped() && c.exited:
			c.HandleStop(ws.StopSignal())
		default:
			c.relay.handleExit(pid, ws)
		}
	}
}

// awaitExit reaps a helper that was told to exit, and continues it if it is stopped.
func awaitExit(pid int) (ws syscall.WaitStatus) {
	for options := syscall.WNOHANG; ; options = syscall.WUNTRACED {
		got, err := syscall.Wait4(pid, &ws, options, nil)
		if err != nil && !errors.Is(err, syscall.EINTR) || got == pid && (ws.Exited() || ws.Signaled()) {
			return ws
		}
		syscall.Kill(pid, syscall.SIGCONT)
	}
}

// StatusOf converts the result of a wait for a process.
func StatusOf(ws syscall.WaitStatus) Status {
	switch {
	case ws.Exited():
		return Status{Exited: true, Code: ws.ExitStatus()}
	case ws.Signaled():
		return Status{Exited: true, Code: exit.SignalBase + int(ws.Signal())}
	case ws.Stopped():
		return Status{StopSignal: ws.StopSignal()}
	}
	return Status{}
}

// Forward forwards a signal to the command. A nested command shares this process's
// group, so it has already received any terminal signal. An outer run leaves SIGTERM to this one.
// Other signals are sent to its process only. It may then get an outer run's group signal twice, which is
// better than losing a signal that was sent only to this process.
func (c *Child) Forward(sig os.Signal) {
	n, _ := sig.(syscall.Signal)
	switch {
	case n == syscall.SIGTERM && c.signalTree:
		clear(c.told) // The sender has chosen to repeat it.
		c.tree(ExceptDaemons).Terminate(c.told, false)
	case c.signalGroup, n == syscall.SIGTSTP: // Renewals stop, so the whole group must.
		c.forwardToGroup(n)
	case !c.nested, !isTerminalSignal(n):
		syscall.Kill(c.pid, n)
		c.told[c.pid] = c.told[c.pid] || n == syscall.SIGTERM
	}
}

func isTerminalSignal(n syscall.Signal) bool {
	return n == syscall.SIGINT || n == syscall.SIGQUIT || n == syscall.SIGWINCH
}

// forwardToGroup signals the command's group. It restarts the relay around a SIGINT,
// which would otherwise be counted twice.
func (c *Child) forwardToGroup(sig syscall.Signal) {
	relaying := c.relay.pid != 0
	if sig == syscall.SIGINT {
		c.relay.stop()
	}
	if sig == syscall.SIGTERM {
		clear(c.told)
		c.tree(All).Terminate(c.told, true)
	} else if c.tree(All).OwnGroup {
		syscall.Kill(-c.pid, sig)
	}
	if relaying {
		c.relay.ensureRunning()
	}
}

// Terminate sends SIGTERM. It also sends SIGCONT, because a stopped process cannot
// handle a signal. It does not repeat a forwarded SIGTERM, which
// many programs take as an order to skip their cleanup.
func (c *Child) Terminate(s Scope) {
	t := c.tree(s)
	if s == All {
		c.relay.disable()
	}
	t.Terminate(c.told, false)
	t.Signal(syscall.SIGCONT)
}

// Kill sends SIGKILL.
func (c *Child) Kill(s Scope) {
	c.relay.disable()
	c.tree(s).Signal(syscall.SIGKILL)
}

// Gone reports whether the processes have exited.
func (c *Child) Gone(s Scope) bool { return c.tree(s).Gone() }

// AllGone is like Gone(All), and also reports whether the system proves that no descendant is hidden
// or has escaped.
func (c *Child) AllGone() (gone, proven bool) {
	if proven = c.childless.Load(); proven || c.adopts.Load() {
		return proven, proven
	}
	return c.Gone(All), false
}

// Contains reports whether pid is a running process that Kill(All) would reach.
func (c *Child) Contains(pid int) bool { return c.tree(All).Contains(pid) }

// IsDescendant reports whether pid is a running process that AllGone waits for. Unlike the other
// methods, it is safe for concurrent use.
func (c *Child) IsDescendant(pid int) bool {
	return tree.Tree{Command: c.pid, OwnGroup: !c.nested, Unrelated: c.preexisting}.Contains(pid)
}

func (c *Child) tree(s Scope) tree.Tree {
	t := tree.Tree{
		Command: c.pid, OwnGroup: !c.nested, SkipDaemons: s == ExceptDaemons,
		Helpers: []int{c.watchdog.PID, c.relay.pid}, Unrelated: c.preexisting,
	}
	// This omits the orphans of a program that ran holdfast with exec. One of those may be reading
	// this process's output, so a wait for it would never end.
	if s == ExceptDaemons && c.adopts.Load() {
		t.Root = c.watchdog.PID
	}
	if c.reaped.Load() {
		return t.AfterExit()
	}
	return t
}

// Close ends the helper processes and reclaims the terminal. If restore is set, it
// also restores the terminal's modes, which a killed command cannot do.
func (c *Child) Close(restore bool) { c.close(restore, watchdog.MsgDismiss) }

// Leave is like Close, but Spec.Inherit stays open for as long as a descendant may need it. It needs
// Spec.Server.
func (c *Child) Leave(restore bool) { c.close(restore, watchdog.MsgLeave) }

func (c *Child) close(restore bool, how watchdog.Kind) {
	signal.Stop(c.changes)
	c.relay.disable()
	c.tty.close(c.pid, restore)
	c.watchdog.Dismiss(how)
	for range c.statuses {
	}
	c.Reap() // Continues a stopped watchdog.
}

// Wait waits until the watchdog has exited after Close, which adds the command's CPU time
// to that of this process. Call it before the next Start.
func (c *Child) Wait() { awaitExit(c.watchdog.PID) }

// Exec replaces this process with the command. It returns only on failure.
func Exec(s Spec) error {
	return startError(s, execute(s, func(path string, args []string) error { return syscall.Exec(path, args, s.Env) }))
}

// execute calls start for the command. Like execvp, it passes a script without a #!
// line to the shell.
func execute(s Spec, start func(path string, args []string) error) error {
	catching.Wait() // The command must get every signal that is sent while it runs.
	err := start(s.Path, s.Args)
	if errors.Is(err, syscall.ENOEXEC) && readFirstLine(s.Path).isShellScript() {
		return start("/bin/sh", append([]string{"sh", "--", s.Path}, s.Args[1:]...))
	}
	return err
}
