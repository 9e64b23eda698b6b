//go:build !linux

package proc

// MayOwnConnection returns true. These systems have no PID namespaces, so a pid means one process.
func MayOwnConnection(pid int, from, to uint16) bool { return true }
