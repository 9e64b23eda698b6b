//go:build unix

package proc

import (
	"errors"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/internal/cli/exit"
)

// Child is a running command and its descendants. It must be used only by the
// goroutine that called Start.
type Child struct {
	pid         int
	nested      bool             // the command shares this process's group
	changes     <-chan os.Signal // receives SIGCHLD
	sigs        chan os.Signal   // receives the signals sent to this process
	tty         *terminal        // nil if nested or without a controlling terminal
	relay       interruptRelay   // runs while the command has the terminal
	preexisting map[int]bool     // children that predate the command
	resumeTimer <-chan time.Time // see ResumeTimer
	stopSignal  syscall.Signal   // stops this process's group, unless the group is orphaned
}

// Start starts the command; sigs is the channel from CatchSignals. The parent-death
// signal is tied to the forking thread, so Start locks the calling goroutine to its
// thread. That goroutine must outlive the command.
func Start(s Spec, sigs chan os.Signal) (*Child, error) {
	runtime.LockOSThread()
	becomeSubreaper()
	changes := make(chan os.Signal, 1)
	signal.Notify(changes, syscall.SIGCHLD)
	c := &Child{nested: s.Nested, changes: changes, sigs: sigs, preexisting: currentChildren()}
	attr := &syscall.SysProcAttr{Setpgid: !s.Nested}
	setParentDeathSignal(attr)
	if !s.Nested {
		c.tty = openTerminal()
		c.tty.requestForeground(attr)
	}
	p, err := os.StartProcess(s.Path, s.Args, &os.ProcAttr{
		Env: s.Env, Sys: attr,
		Files: append([]*os.File{os.Stdin, os.Stdout, os.Stderr}, s.Inherit...),
	})
	if err != nil {
		c.tty.cancelForeground(attr)
		return nil, err
	}
	c.pid = p.Pid
	p.Release() // Reap waits for all children, including adopted ones.
	c.initJobControl(attr.Foreground)
	c.relay = interruptRelay{tty: c.tty, group: c.pid, disabled: c.tty == nil}
	if attr.Foreground {
		c.relay.ensureRunning()
	}
	return c, nil
}

// initJobControl sets up the handling of Ctrl-Z. The terminal stops a foreground
// command directly. Otherwise this process receives SIGTSTP and forwards it. A
// nested run needs neither, because it stops together with its command.
func (c *Child) initJobControl(foreground bool) {
	if c.nested {
		return
	}
	signal.Ignore(syscall.SIGTTOU) // Reclaiming the terminal would stop this process.
	c.stopSignal = syscall.SIGTSTP
	if !foreground && !signal.Ignored(syscall.SIGTSTP) {
		signal.Notify(c.sigs, syscall.SIGTSTP)
		c.stopSignal = syscall.SIGTTIN // After Notify, SIGTSTP no longer stops a Go process.
	}
}

// Reap collects all exited children, including adopted orphans, and returns the
// command's status. It does not block.
func (c *Child) Reap() Status {
	var status Status
	for {
		var ws syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &ws, syscall.WNOHANG|syscall.WUNTRACED, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case err != nil || pid == 0:
			return status
		case pid == c.pid:
			status = statusOf(ws)
		default:
			c.relay.handleExit(pid, ws)
		}
	}
}

func statusOf(ws syscall.WaitStatus) Status {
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
// group, so it has already received any terminal signal. Other signals are sent to
// its process only. It may then get an outer run's group signal twice, which is
// better than losing a signal that was sent only to this process.
func (c *Child) Forward(sig os.Signal) {
	n, _ := sig.(syscall.Signal)
	switch {
	case !c.nested:
		c.forwardToGroup(n)
	case n != syscall.SIGINT && n != syscall.SIGQUIT && n != syscall.SIGWINCH:
		syscall.Kill(c.pid, n)
	}
}

// forwardToGroup signals the command's group. It restarts the relay around a SIGINT,
// which would otherwise be counted twice.
func (c *Child) forwardToGroup(sig syscall.Signal) {
	relaying := c.relay.pid != 0
	if sig == syscall.SIGINT {
		c.relay.stop()
	}
	syscall.Kill(-c.pid, sig)
	if relaying {
		c.relay.ensureRunning()
	}
}

// Terminate sends SIGTERM to the command and its descendants. It also sends SIGCONT,
// because a stopped process cannot handle a signal.
func (c *Child) Terminate() {
	c.signalAll(syscall.SIGTERM)
	c.signalAll(syscall.SIGCONT)
}

// Kill sends SIGKILL to the command and its descendants.
func (c *Child) Kill() { c.signalAll(syscall.SIGKILL) }

// signalAll signals the command's group, if it has its own, and then each remaining
// descendant.
func (c *Child) signalAll(sig syscall.Signal) {
	c.relay.disable()
	if !c.nested {
		syscall.Kill(-c.pid, sig)
	}
	for pid := range c.outsideGroup() {
		syscall.Kill(pid, sig)
	}
}

// outsideGroup returns the processes that a signal to the command's group would
// miss. For a nested command, that is all of them.
func (c *Child) outsideGroup() map[int]bool {
	pids := descendants(c.preexisting)
	if pids == nil && c.nested {
		pids = map[int]bool{c.pid: true}
	}
	for pid := range pids {
		if group, err := syscall.Getpgid(pid); !c.nested && err == nil && group == c.pid {
			delete(pids, pid)
		}
	}
	return pids
}

// Gone reports whether the command and its descendants have exited and been reaped.
func (c *Child) Gone() bool {
	if !c.nested && !errors.Is(syscall.Kill(-c.pid, 0), syscall.ESRCH) {
		return false
	}
	for pid := range c.outsideGroup() {
		if !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			return false
		}
	}
	return true
}

// HandleStop applies job control after sig stopped the command. If there is a
// terminal, this process's group stops too, so that the shell takes over. A command
// that stopped only for terminal access gets the terminal if this process has it.
// SIGSTOP is ignored, and the lock is still renewed.
func (c *Child) HandleStop(sig syscall.Signal) {
	if c.tty == nil {
		return
	}
	switch sig {
	case syscall.SIGTTIN, syscall.SIGTTOU:
		if c.tty.foreground() == syscall.Getpgrp() {
			c.Resume()
			return
		}
	case syscall.SIGTSTP:
		// The kernel does not stop an orphaned group, so SIGCONT may never arrive.
		c.resumeTimer = time.After(100 * time.Millisecond)
	default:
		return
	}
	syscall.Kill(0, c.stopSignal)
}

// ResumeTimer returns a channel that is ready when Resume should be called even
// though no SIGCONT has arrived.
func (c *Child) ResumeTimer() <-chan time.Time { return c.resumeTimer }

// Resume continues the command, in the foreground if this process has the terminal.
func (c *Child) Resume() {
	c.resumeTimer = nil
	if c.tty == nil {
		return
	}
	if c.tty.foreground() == syscall.Getpgrp() {
		c.tty.setForeground(c.pid)
		c.relay.ensureRunning()
	}
	syscall.Kill(-c.pid, syscall.SIGCONT)
}

// Interrupts returns a channel that receives each Ctrl-C that the terminal sent to
// the command.
func (c *Child) Interrupts() <-chan os.Signal { return c.relay.interrupts }

// HandlesInterrupts reports whether the command handles Ctrl-C itself, as an editor
// or a shell does. Once true, it stays true.
func (c *Child) HandlesInterrupts() bool {
	c.relay.checkTerminal()
	return c.relay.disabled
}

// TerminalPoll returns a channel that is ready when HandlesInterrupts should be
// called, so that it notices a temporary switch to raw mode.
func (c *Child) TerminalPoll() <-chan time.Time { return c.relay.ticks }

// Close reclaims the terminal after the command has exited. If restore is set, it
// also restores the terminal's modes, which a killed command cannot do.
func (c *Child) Close(restore bool) {
	signal.Reset(syscall.SIGCHLD)
	c.tty.close(c.pid, restore)
}

// Exec replaces this process with the command. It returns only on failure.
func Exec(s Spec) error {
	return syscall.Exec(s.Path, s.Args, s.Env)
}
