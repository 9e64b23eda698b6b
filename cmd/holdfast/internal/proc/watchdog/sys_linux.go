package watchdog

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// setName sets the name that ps shows and pkill matches.
func setName(name string) { os.WriteFile("/proc/self/comm", []byte(name), 0) }

// setParentDeathSignal makes the kernel kill the command if the watchdog dies.
func setParentDeathSignal(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }

// killGroupOnExit makes the kernel kill a process group when this process exits, in
// case the watchdog and its caller are killed together. Closing either end of a pipe
// sends the I/O signal of the other end, and Linux lets that signal be SIGKILL.
func killGroupOnExit(group int) (cancel func()) {
	var pipe [2]int
	if unix.Pipe2(pipe[:], unix.O_CLOEXEC) != nil {
		return func() {}
	}
	set := func(cmd, arg int) {
		for _, fd := range pipe {
			unix.FcntlInt(uintptr(fd), cmd, arg)
		}
	}
	set(unix.F_SETOWN, -group)
	set(unix.F_SETSIG, int(unix.SIGKILL))
	set(unix.F_SETFL, unix.O_ASYNC)
	return func() { set(unix.F_SETFL, 0) }
}
