package watchdog

import (
	"os"
	"syscall"
	"unsafe"
)

func monotonic() int64 {
	const clockMonotonic = 1
	var ts syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&ts)), 0)
	return ts.Nano()
}

func fcntl(fd uintptr, cmd, arg int) (int, error) {
	n, _, errno := syscall.Syscall(syscall.SYS_FCNTL, fd, uintptr(cmd), uintptr(arg))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// setName sets the name that ps shows and pkill matches.
func setName(name string) { os.WriteFile("/proc/self/comm", []byte(name), 0) }

// setParentDeathSignal makes the kernel kill the command if the watchdog dies.
func setParentDeathSignal(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }

// killGroupOnExit makes the kernel kill a process group when this process exits, in
// case the watchdog and its caller are killed together. Closing either end of a pipe
// sends the I/O signal of the other end, and Linux lets that signal be SIGKILL.
func killGroupOnExit(group int) (cancel func()) {
	var pipe [2]int
	if syscall.Pipe2(pipe[:], syscall.O_CLOEXEC) != nil {
		return func() {}
	}
	set := func(cmd, arg int) {
		for _, fd := range pipe {
			fcntl(uintptr(fd), cmd, arg)
		}
	}
	set(syscall.F_SETOWN, -group)
	set(syscall.F_SETSIG, int(syscall.SIGKILL))
	set(syscall.F_SETFL, syscall.O_ASYNC)
	return func() { set(syscall.F_SETFL, 0) }
}
