//go:build unix

package watchdog

import (
	"sync/atomic"
	"syscall"
)

// A witness is a sibling of the command that only waits. If it dies of SIGTERM, that signal was
// sent to every process, so the command has it too. The watchdog cannot tell that itself, because
// tools such as pidof select it by its executable, together with its caller.
type witness struct{ pid atomic.Int64 }

// start does nothing on a system without a shell. The witness exits with this process, which
// keeps the other end of its input open.
func (w *witness) start() {
	var pipe [2]int
	if syscall.Pipe(pipe[:]) != nil {
		return
	}
	defer syscall.Close(pipe[0])
	syscall.CloseOnExec(pipe[0])
	syscall.CloseOnExec(pipe[1])
	args := []string{"sh", "-c", "trap '' HUP INT QUIT ABRT USR1 USR2; read line # notices SIGTERM"}
	if pid, err := syscall.ForkExec("/bin/sh", args, &syscall.ProcAttr{Dir: "/", Files: []uintptr{uintptr(pipe[0])}}); err == nil {
		w.pid.Store(int64(pid))
	}
}

func (w *witness) running() bool { return w.pid.Load() != 0 }

// stop must be called by the goroutine that reaps, so that the ID is still that of the witness.
func (w *witness) stop() {
	if pid := w.pid.Load(); pid != 0 {
		syscall.Kill(int(pid), syscall.SIGKILL)
	}
}

// sawTerm takes the status of any child, and reports whether SIGTERM has ended the witness.
func (w *witness) sawTerm(pid int, status syscall.WaitStatus) bool {
	ended := status.Exited() || status.Signaled()
	return ended && w.pid.CompareAndSwap(int64(pid), 0) && status.Signal() == syscall.SIGTERM
}
