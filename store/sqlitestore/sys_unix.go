//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// noFollow guards against symlinks in a directory that other users can write to.
const noFollow = unix.O_NOFOLLOW

// lockShared and lockExclusive try to acquire a flock without blocking. The lock
// belongs to the open file and is shared with child processes that inherit it.
func lockShared(f *os.File) (bool, error)    { return tryFlock(f, unix.LOCK_SH) }
func lockExclusive(f *os.File) (bool, error) { return tryFlock(f, unix.LOCK_EX) }

func tryFlock(f *os.File, how int) (bool, error) {
	for {
		err := unix.Flock(int(f.Fd()), how|unix.LOCK_NB)
		switch {
		case err == nil:
			return true, nil
		case errors.Is(err, unix.EWOULDBLOCK):
			return false, nil
		case !errors.Is(err, unix.EINTR):
			return false, &os.PathError{Op: "flock", Path: f.Name(), Err: err}
		}
	}
}

// updateTimes sets a file's timestamps to the current time. This requires write
// permission but not ownership.
func updateTimes(path string) error {
	return unix.UtimesNanoAt(unix.AT_FDCWD, path, nil, unix.AT_SYMLINK_NOFOLLOW)
}

// ownerOf returns the user ID of a file's owner.
func ownerOf(i fs.FileInfo) int { return int(i.Sys().(*syscall.Stat_t).Uid) }

// checkPlatform returns nil because this operating system is supported.
func checkPlatform() error { return nil }

// freeSpace returns the number of bytes available to this user in dir.
func freeSpace(dir string) (int64, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	return int64(st.Bavail) * int64(st.Bsize), nil
}

// exclusiveLock returns the owner and the extent of an exclusive lock within r. It
// ignores the POSIX locks of this process. f may be nil.
func exclusiveLock(f *os.File, r byteRange) (pid int, extent byteRange, ok bool) {
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: r.start, Len: r.length}
	if f == nil || unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return 0, byteRange{}, false
	}
	return int(lock.Pid), byteRange{lock.Start, lock.Len}, true
}
