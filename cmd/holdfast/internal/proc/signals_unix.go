//go:build unix

package proc

import (
	"cmp"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// SigCont is the signal that continues a stopped process.
const SigCont = syscall.SIGCONT

// terminatingSignals returns the standard signals that are caught and normally terminate a
// process.
func terminatingSignals() []os.Signal {
	return []os.Signal{
		syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGABRT, syscall.SIGALRM, syscall.SIGVTALRM, syscall.SIGXCPU,
	}
}

// forwardOnlySignals returns the caught signals that do not cancel a wait.
func forwardOnlySignals() []os.Signal {
	return []os.Signal{syscall.SIGCONT, syscall.SIGWINCH}
}

// Terminating reports whether s, received from CatchSignals, normally terminates a
// process.
func Terminating(s os.Signal) (syscall.Signal, bool) {
	n, ok := s.(syscall.Signal)
	switch n {
	case syscall.SIGCONT, syscall.SIGWINCH, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU:
		return n, false
	}
	return n, ok
}

// SignalName returns the conventional name of s, such as SIGTERM.
func SignalName(s os.Signal) string {
	n, _ := s.(syscall.Signal)
	return cmp.Or(unix.SignalName(n), n.String())
}
