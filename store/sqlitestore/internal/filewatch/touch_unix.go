//go:build linux || darwin || freebsd

package filewatch

import "golang.org/x/sys/unix"

// updateTimes sets a file's timestamps to the current time. This requires write
// permission but not ownership.
func updateTimes(path string) error {
	return unix.UtimesNanoAt(unix.AT_FDCWD, path, nil, unix.AT_SYMLINK_NOFOLLOW)
}
