//go:build unix

package nesting

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// pipeID is the same for both ends of a named pipe, and on Linux for those of any pipe.
func pipeID(f *os.File) string {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return noPipe
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}

func findStalls() stalls {
	return stalls{
		writer: otherEndBlocks(os.Stdin, unix.O_WRONLY, unix.POLLOUT),
		reader: otherEndBlocks(os.Stdout, unix.O_RDONLY, unix.POLLIN),
	}
}

// otherEndBlocks opens the other end of the pipe f, and reports whether a write or a read would block
// there. It assumes so if it may not open that end, as under another user.
func otherEndBlocks(f *os.File, mode int, event int16) bool {
	if pipeID(f) == noPipe {
		return false
	}
	end, err := unix.Open(f.Name(), mode|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return true
	}
	defer unix.Close(end)
	ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(end), Events: event}}, 0)
	return ready == 0
}
