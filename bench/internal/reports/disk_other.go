//go:build !linux

package reports

// InMemory reports whether dir is known to be on a file system in memory.
func InMemory(string) bool { return false }
