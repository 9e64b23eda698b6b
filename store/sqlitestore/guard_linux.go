package sqlitestore

import (
	"os"

	"golang.org/x/sys/unix"
)

var lockTypes = [...]int16{unlocked: unix.F_UNLCK, shared: unix.F_RDLCK, exclusive: unix.F_WRLCK}

// lockRange sets an open file description lock, or returns errLocked.
func lockRange(f *os.File, mode lockMode, r byteRange) error {
	lock := unix.Flock_t{Type: lockTypes[mode], Start: r.start, Len: r.length}
	switch err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &lock); err {
	case nil, unix.EINVAL: // without such locks, SQLite's own have to do
		return nil
	case unix.EAGAIN, unix.EACCES, unix.EINTR:
		return errLocked
	default:
		return wrapFileError(&os.PathError{Op: "lock", Path: f.Name(), Err: err})
	}
}
