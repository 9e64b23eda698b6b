package proc

import (
	"os"
	"syscall"
)

// SigCont matches no signal, because Windows has no SIGCONT.
const SigCont = syscall.Signal(-1)

func terminatingSignals() []os.Signal { return []os.Signal{os.Interrupt, syscall.SIGTERM} }

func realTimeSignals() []os.Signal { return nil }

func forwardOnlySignals() []os.Signal { return nil }

// Terminating reports whether s, received from CatchSignals, cancels a wait.
func Terminating(s os.Signal) (syscall.Signal, bool) {
	n, ok := s.(syscall.Signal)
	return n, ok
}

// SignalName returns a description of s.
func SignalName(s os.Signal) string { return s.String() }
