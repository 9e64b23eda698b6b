package reports

import "golang.org/x/sys/unix"

// InMemory reports whether dir is known to be on a file system in memory.
func InMemory(dir string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(dir, &fs) == nil && fs.Type == unix.TMPFS_MAGIC
}
