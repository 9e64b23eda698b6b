//go:build unix

package proc

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// initJobControl sets up the handling of Ctrl-Z. The terminal stops a foreground
// command directly. Otherwise this process receives SIGTSTP and forwards it. A
// nested run needs neither, because it stops together with its command.
func (c *Child) initJobControl(foreground bool) {
	if c.nested {
		return
	}
	if !c.passStops {
		signal.Ignore(syscall.SIGTTOU) // Reclaiming the terminal would stop this process.
	}
	c.stopSignal = syscall.SIGTSTP
	if !foreground && !signal.Ignored(syscall.SIGTSTP) {
		signal.Notify(c.sigs, syscall.SIGTSTP)
		c.stopSignal = syscall.SIGTTIN // After Notify, SIGTSTP no longer stops a Go process.
	}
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
	if c.passStops {
		c.tree(ExceptDaemons).Signal(syscall.SIGCONT)
	}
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

// Interrupted reports whether the terminal sent Ctrl-C to a command that has exited,
// even if Interrupts has not delivered it yet. It suspends the detection of Ctrl-C
// until WatchTerminal is called.
func (c *Child) Interrupted() bool { return c.relay.flush() }

// WatchTerminal detects Ctrl-C and Ctrl-Z for the processes that outlive the command.
func (c *Child) WatchTerminal() {
	if c.tty == nil || c.tty.foreground() != c.pid {
		return
	}
	c.exited = true
	if tree.CanList() { // Otherwise the helper would count as one of the processes.
		c.relay.ensureRunning()
	}
	if c.relay.pid == 0 {
		c.tty.setForeground(syscall.Getpgrp())
	}
}
