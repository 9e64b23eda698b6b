package filelock

import (
	"os"

	"golang.org/x/sys/unix"
)

var lockTypes = [...]int16{Unlocked: unix.F_UNLCK, Shared: unix.F_RDLCK, Exclusive: unix.F_WRLCK}

// TryRange locks or unlocks r, and reports false if another lock is in the way. It uses open
// file description locks. They conflict with SQLite's POSIX locks, but unlike those they
// survive when the process closes another descriptor of the file.
func TryRange(f *os.File, mode Mode, r Range) (bool, error) {
	lock := unix.Flock_t{Type: lockTypes[mode], Start: r.Start, Len: r.Length}
	switch err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &lock); err {
	case nil, unix.EINVAL: // without such locks, SQLite's own have to do
		return true, nil
	case unix.EAGAIN, unix.EACCES, unix.EINTR:
		return false, nil
	default:
		return false, &os.PathError{Op: "lock", Path: f.Name(), Err: err}
	}
}
