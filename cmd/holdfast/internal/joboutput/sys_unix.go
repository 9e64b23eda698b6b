//go:build unix

package joboutput

import "syscall"

// readNow reads from a nonblocking descriptor, which no signal can interrupt.
func readNow(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }
