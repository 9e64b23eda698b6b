package filelock

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// OpenDir opens the file whose lock stands for dir, because Windows cannot lock a directory.
func OpenDir(dir string) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, "writers"), os.O_RDWR|os.O_CREATE|windows.O_FILE_FLAG_OPEN_REPARSE_POINT, 0o600)
}

// lockedByte returns an offset far beyond the end of the file. Locks are mandatory on Windows,
// so one at the start would make a backup's read fail.
func lockedByte() *windows.Overlapped { return &windows.Overlapped{Offset: 1 << 30} }

func lock(f *os.File, flags uint32) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|flags, 0, 1, 0, lockedByte())
}

// TryExclusive tries to take an exclusive lock on f. It reports false if f is locked.
func TryExclusive(f *os.File) (bool, error) {
	switch err := lock(f, windows.LOCKFILE_FAIL_IMMEDIATELY); {
	case err == nil:
		return true, nil
	case errors.Is(err, windows.ERROR_LOCK_VIOLATION):
		return false, nil
	default:
		return false, &os.PathError{Op: "lock", Path: f.Name(), Err: err}
	}
}

// AwaitExclusive blocks until it has an exclusive lock on f, or has failed.
func AwaitExclusive(f *os.File) { _ = lock(f, 0) }

// UnlockAndClose releases the lock on f, and closes f.
func UnlockAndClose(f *os.File) {
	_ = windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, lockedByte()) // closing may release it only later
	_ = f.Close()
}

// FindExclusive finds nothing, because Windows does not tell who has a lock.
func FindExclusive(*os.File, Range) (pid int, extent Range, ok bool) { return 0, Range{}, false }
