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

// Errors of Start and Next.
var (
	ErrExpired = errors.New("the watchdog's deadline passed")
	ErrDied    = errors.New("the watchdog process died")
)

// ErrChildless is an event of Next. If the command leaves no process, it precedes the exit status.
var ErrChildless = errors.New("the command and all its descendants have exited")

// Signaled is an event of Next. It has the signal that the watchdog forwards.
type Signaled syscall.Signal

func (Signaled) Error() string { return "the watchdog forwards a signal" }

// Events that Next returns only with Options.Server.
var (
	ErrTerm        = errors.New("the watchdog received SIGTERM")
	ErrTermAlone   = errors.New("the watchdog received SIGTERM and has no witness")
	ErrWitnessTerm = errors.New("the witness received SIGTERM")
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
	pid, err := w.next()
	if err != nil {
		w.close()
		return nil, err
	}
	w.CommandPID = int(pid)
	return w, nil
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

// Next waits until the command stops or exits. It returns ErrExpired when the watchdog
// starts to kill the command; the exit status follows.
// Next may run concurrently with the other methods.
func (w *Watchdog) Next() (syscall.WaitStatus, error) {
	status, err := w.next()
	return syscall.WaitStatus(status), err
}

func (w *Watchdog) next() (int64, error) {
	m, err := receive(w.reports)
	switch {
	case err != nil:
		return 0, ErrDied
	case m.Kind == msgExpired:
		return 0, ErrExpired
	case m.Kind == msgSignaled:
		return 0, Signaled(m.Value)
	case m.Kind == msgTerm && m.Value == 0:
		return 0, ErrTerm
	case m.Kind == msgTerm:
		return 0, ErrTermAlone
	case m.Kind == msgWitnessTerm:
		return 0, ErrWitnessTerm
	case m.Kind == msgChildless:
		return 0, ErrChildless
	case m.Kind == msgFailed:
		return 0, syscall.Errno(m.Value)
	}
	return m.Value, nil
}

// SetDeadline sets when the watchdog kills the command and its descendants. The zero
// time means never.
func (w *Watchdog) SetDeadline(t time.Time) { send(w.requests, msgDeadline, toMonotonic(t)) }

// Dismiss makes the watchdog exit and leave any remaining processes running.
func (w *Watchdog) Dismiss() {
	send(w.requests, msgDismiss, 0)
	w.close()
}

// Leave is like Dismiss, but the watchdog first applies Options.KeepFiles.
func (w *Watchdog) Leave() {
	send(w.requests, msgLeave, 0)
	w.close()
}

func (w *Watchdog) close() {
	w.requests.Close()
	w.reports.Close()
}
