package enclosing

import "syscall"

// sessionOf returns 0 if the session is unknown.
func sessionOf(pid int) int {
	id, _, errno := syscall.RawSyscall(syscall.SYS_GETSID, uintptr(pid), 0, 0)
	if errno != 0 {
		return 0
	}
	return int(id)
}
