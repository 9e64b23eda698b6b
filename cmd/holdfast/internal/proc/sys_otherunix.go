//go:build unix && !linux

package proc

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// getTermios is the ioctl that reads a terminal's modes.
const getTermios = unix.TIOCGETA

// ignoresSignal is implemented only on Linux.
func ignoresSignal(int, syscall.Signal) bool { return false }

// realTimeSignals is implemented only on Linux.
func realTimeSignals() []os.Signal { return nil }
