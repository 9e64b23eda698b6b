//go:build linux || darwin || freebsd

package filelock

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// OpenDir opens a directory in order to lock it.
func OpenDir(dir string) (*os.File, error) { return os.Open(dir) }

// TryShared tries to take a shared lock on all of f. It reports false if f is locked
// exclusively.
func TryShared(f *os.File) (bool, error) { return tryFlock(f, unix.LOCK_SH) }

// TryExclusive tries to take an exclusive lock on all of f, which may be a directory. It
// reports false if f is locked.
func TryExclusive(f *os.File) (bool, error) { return tryFlock(f, unix.LOCK_EX) }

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

// AwaitExclusive blocks until it has an exclusive lock on all of f, or has failed.
func AwaitExclusive(f *os.File) {
	for errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_EX), unix.EINTR) {
	}
}

// UnlockAndClose releases the lock on all of f, and closes f.
func UnlockAndClose(f *os.File) {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // a child between fork and exec would keep the lock
	_ = f.Close()
}

// FindExclusive returns the owner and the extent of an exclusive lock within r. It
// ignores the POSIX locks of this process. f may be nil.
func FindExclusive(f *os.File, r Range) (pid int, extent Range, ok bool) {
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: r.Start, Len: r.Length}
	if f == nil || unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return 0, Range{}, false
	}
	return int(lock.Pid), Range{lock.Start, lock.Len}, true
}
