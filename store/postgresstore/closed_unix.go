//go:build unix

package postgresstore

import "syscall"

// readable does not wait, because Go's sockets are non-blocking.
func readable(fd uintptr) bool {
	var b [1]byte
	_, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	return err != syscall.EAGAIN
}
