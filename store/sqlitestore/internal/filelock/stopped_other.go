//go:build !linux

package filelock

// IsStopped reports false, because this system does not tell.
func IsStopped(pid int) bool { return false }
