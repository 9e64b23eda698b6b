package enclosing

import "syscall"

// sessionOf returns the ID of a process's session, which is 0 if its leader is in another PID namespace.
func sessionOf(pid int) (session int, ok bool) {
	id, _, errno := syscall.RawSyscall(syscall.SYS_GETSID, uintptr(pid), 0, 0)
	return int(id), errno == 0
}
