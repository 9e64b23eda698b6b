//go:build unix

package agentcmd

import (
	"os"
	"syscall"
)

// watchProcess returns a function that is false only once the process has provably exited.
func watchProcess(pid int) (runs func() bool) {
	exists := func() bool { return syscall.Kill(pid, 0) != syscall.ESRCH }
	switch {
	case os.Getppid() == pid: // This also sees the exit of a process that nobody has reaped.
		return func() bool { return os.Getppid() == pid }
	case !exists(): // It may be in another PID namespace.
		return func() bool { return true }
	}
	return exists
}
