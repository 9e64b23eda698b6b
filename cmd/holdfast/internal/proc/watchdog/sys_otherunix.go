//go:build unix && !linux

package watchdog

import (
	"syscall"

	"golang.org/x/sys/unix"
)

func monotonic() int64 {
	var ts unix.Timespec
	unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts)
	return ts.Nano()
}

func fcntl(fd uintptr, cmd, arg int) (int, error) { return unix.FcntlInt(fd, cmd, arg) }

// These functions are implemented only on Linux.

func setName(string) {}

func setParentDeathSignal(*syscall.SysProcAttr) {}

func killGroupOnExit(int) (cancel func()) { return func() {} }
