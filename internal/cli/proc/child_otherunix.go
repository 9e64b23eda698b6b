//go:build unix && !linux

package proc

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// setParentDeathSignal is implemented only on Linux.
func setParentDeathSignal(*syscall.SysProcAttr) {}

// becomeSubreaper is implemented only on Linux. Orphans are reparented to init.
func becomeSubreaper() {}

// getTermios is the ioctl that reads a terminal's modes.
const getTermios = unix.TIOCGETA

// ignoresSignal is implemented only on Linux.
func ignoresSignal(int, syscall.Signal) bool { return false }

// currentChildren returns nil because only descendants uses the result.
func currentChildren() map[int]bool { return nil }

// descendants is implemented only on Linux. Elsewhere a process that leaves the
// command's group is not terminated.
func descendants(map[int]bool) map[int]bool { return nil }
