package delay

import (
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The proxy's frequent system calls bypass Go's scheduler. Otherwise the runtime's monitor
// thread would wake thousands of times a second, on the cores that are being measured.

var processorsMu sync.Mutex

// addProcessors changes GOMAXPROCS by n. A proxy needs one processor for itself, because it
// keeps it while it waits.
func addProcessors(n int) {
	processorsMu.Lock()
	defer processorsMu.Unlock()
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + n)
}

// await waits for events. It gives its processor back to the scheduler once traffic pauses.
func await(epoll int, events []unix.EpollEvent) ([]unix.EpollEvent, error) {
	const pauseMillis = 20
	n, err := result(unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epoll), uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), pauseMillis, 0, 0))
	if n == 0 {
		n, err = unix.EpollWait(epoll, events, -1)
	}
	if err == unix.EINTR {
		err = nil
	}
	return events[:max(n, 0)], err
}

func read(socket int, b []byte) (int, error) {
	return result(unix.RawSyscall(unix.SYS_READ, uintptr(socket), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b))))
}

// write writes all of b, unless the connection breaks. The next read reports that.
func write(socket int, b []byte) {
	for len(b) > 0 {
		n, err := result(unix.RawSyscall(unix.SYS_WRITE, uintptr(socket), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b))))
		if err == unix.EAGAIN {
			_, err = unix.Poll([]unix.PollFd{{Fd: int32(socket), Events: unix.POLLOUT}}, -1)
		}
		if err != nil && err != unix.EINTR {
			return
		}
		b = b[n:]
	}
}

func result(n, _ uintptr, errno unix.Errno) (int, error) {
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
