//go:build unix

package proc

import (
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// terminal is the controlling terminal. The methods startsInForeground and close
// accept a nil receiver.
type terminal struct {
	f     *os.File
	state *term.State // the modes before the command started
}

// openTerminal returns nil if this process has no controlling terminal.
func openTerminal() *terminal {
	f, err := os.OpenFile("/dev/tty", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil
	}
	state, _ := term.GetState(int(f.Fd()))
	return &terminal{f: f, state: state}
}

func hasTerminal() bool {
	t := openTerminal()
	if t != nil {
		t.f.Close()
	}
	return t != nil
}

// startsInForeground reports whether the command is interactive and this process is
// in the foreground. In a pipeline a pager may need the terminal, so the command gets
// it only on first access.
func (t *terminal) startsInForeground() bool {
	if t == nil || !term.IsTerminal(1) {
		return false
	}
	group, err := unix.IoctlGetInt(0, unix.TIOCGPGRP) // Fails unless standard input is this terminal.
	return err == nil && group == syscall.Getpgrp()
}

// cancelForeground reclaims the terminal after a failed start. The forked process
// took it before exec failed.
func (t *terminal) cancelForeground() {
	signal.Ignore(syscall.SIGTTOU)
	t.setForeground(syscall.Getpgrp())
}

// foreground returns the foreground process group, or 0 on error.
func (t *terminal) foreground() int {
	group, err := unix.IoctlGetInt(int(t.f.Fd()), unix.TIOCGPGRP)
	if err != nil {
		return 0
	}
	return group
}

// isRaw reports whether the terminal is in non-canonical mode.
func (t *terminal) isRaw() bool {
	modes, err := unix.IoctlGetTermios(int(t.f.Fd()), getTermios)
	return err == nil && modes.Lflag&unix.ICANON == 0
}

// setForeground requires SIGTTOU to be ignored.
func (t *terminal) setForeground(group int) {
	unix.IoctlSetPointerInt(int(t.f.Fd()), unix.TIOCSPGRP, group)
}

// close closes the terminal. If group is still in the foreground, close first
// reclaims the terminal and, if restore is set, restores its modes.
func (t *terminal) close(group int, restore bool) {
	if t == nil {
		return
	}
	if t.foreground() == group {
		t.setForeground(syscall.Getpgrp())
		if restore && t.state != nil {
			term.Restore(int(t.f.Fd()), t.state)
		}
	}
	t.f.Close()
}
