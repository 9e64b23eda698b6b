//go:build unix

package watchdog

import (
	"errors"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// Errors of Start.
var (
	ErrExpired = errors.New("the watchdog's deadline passed")
	ErrDied    = errors.New("the watchdog process died")
)

// Command describes a command to start.
type Command struct {
	Path      string
	Args, Env []string
	Inherit   []*os.File // kept open by the watchdog and the command
	Deadline  time.Time  // see SetDeadline
	WholeJob  bool       // see tree.WholeJobArg
	Options

	Stdout, Stderr *os.File // nil for those of the caller
}

// Options place a command among the process groups, and say how the watchdog treats it.
type Options struct {
	OwnGroup    bool // start a process group instead of joining the caller's
	Foreground  bool // give the terminal to that group
	SignalGroup bool // forward signals to that group, not only to the command
	Server      bool // report SIGTERM instead of forwarding it, and start a witness
	KeepFiles   bool // unless dismissed, keep the inherited files open while a descendant may run
}

// Watchdog is a running watchdog process. The caller must reap it.
type Watchdog struct {
	PID, CommandPID   int
	requests, reports *os.File
}

// Start runs self, this program's executable, as a watchdog that starts the command. If
// the command cannot be executed, the error is a [syscall.Errno]. No other goroutine may
// start a process at the same time.
func Start(self string, c Command) (*Watchdog, error) {
	w := &Watchdog{}
	if err := w.spawn(self, c); err != nil {
		w.close()
		return nil, errors.New("cannot start the watchdog process: " + err.Error())
	}
	sendCommand(w.requests, c)
	m, err := w.Next()
	switch {
	case err != nil:
		err = ErrDied
	case m.Kind == MsgExpired:
		err = ErrExpired
	case m.Kind == MsgFailed:
		err = syscall.Errno(m.Value)
	default:
		w.CommandPID = int(m.Value)
		return w, nil
	}
	w.close()
	return nil, err
}

func (w *Watchdog) spawn(self string, c Command) (err error) {
	var in, out *os.File
	if in, w.requests, err = os.Pipe(); err != nil {
		return err
	}
	defer in.Close()
	if w.reports, out, err = os.Pipe(); err != nil {
		return err
	}
	defer out.Close()
	var fds []string
	for _, f := range append([]*os.File{in, out}, c.Inherit...) {
		fd, err := inheritable(f)
		if err != nil {
			return err
		}
		defer syscall.Close(fd)
		fds = append(fds, strconv.Itoa(fd))
	}
	args := []string{processName, fds[0], fds[1]}
	if c.WholeJob {
		args = append(args, tree.WholeJobArg)
	}
	streams := standardStreams()
	if c.Stdout != nil && c.Stderr != nil {
		streams[1], streams[2] = c.Stdout.Fd(), c.Stderr.Fd()
	}
	w.PID, err = syscall.ForkExec(self, args, &syscall.ProcAttr{
		Env: os.Environ(), Files: streams,
		// A group from outside the PID namespace has no ID, so it can only be inherited.
		Sys: &syscall.SysProcAttr{Setpgid: c.OwnGroup || syscall.Getpgrp() != 0},
	})
	return err
}

// inheritable duplicates f to a free descriptor that stays open across exec. It avoids
// low numbers, which scripts redirect and make may take for its jobserver.
func inheritable(f *os.File) (int, error) {
	if fd, err := fcntl(f.Fd(), syscall.F_DUPFD, 40); err == nil {
		return fd, nil
	}
	return syscall.Dup(int(f.Fd()))
}

// Next waits for a report. It fails once the watchdog has died or is dismissed.
// Next may run concurrently with the other methods.
func (w *Watchdog) Next() (Message, error) { return receive(w.reports) }

// SetDeadline sets when the watchdog kills the command and its descendants. The zero
// time means never.
func (w *Watchdog) SetDeadline(t time.Time) { send(w.requests, MsgDeadline, toMonotonic(t)) }

// Dismiss makes the watchdog exit and leave any remaining processes running. how is MsgDismiss, or
// MsgLeave if it must first apply Options.KeepFiles.
func (w *Watchdog) Dismiss(how Kind) {
	send(w.requests, how, 0)
	w.close()
}

func (w *Watchdog) close() {
	w.requests.Close()
	w.reports.Close()
}
