//go:build linux || darwin || freebsd

package pipe

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

const fifoFlags = unix.O_NONBLOCK | unix.O_CLOEXEC | unix.O_NOFOLLOW

// createFIFO creates and opens a named pipe. It is open for writing too, so that reads do
// not return EOF between writers. os.OpenFile would not make it pollable on macOS.
func createFIFO(path string) (*os.File, error) {
	if err := unix.Mkfifo(path, 0o600); err != nil {
		return nil, &fs.PathError{Op: "mkfifo", Path: path, Err: err}
	}
	fd, err := unix.Open(path, unix.O_RDWR|fifoFlags, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// writeFIFO writes b to a named pipe. It fails if the pipe is full or has no reader.
func writeFIFO(path string, b []byte) error {
	fd, err := unix.Open(path, unix.O_WRONLY|fifoFlags, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFIFO {
		return fs.ErrInvalid
	}
	_, err = unix.Write(fd, b)
	return err
}
