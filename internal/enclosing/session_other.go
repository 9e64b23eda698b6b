//go:build !linux

package enclosing

// sessionOf knows no session, because only on Linux does a run wait for all of its job's processes.
func sessionOf(int) (session int, ok bool) { return 0, false }
