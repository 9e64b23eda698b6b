package database

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime"

	"modernc.org/sqlite"
	codes "modernc.org/sqlite/lib"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// ErrBusy is sqlitestore.ErrBusy, which documents it.
var ErrBusy = errors.New("the database is busy")

// ErrReplaced means that the path no longer refers to the open database.
var ErrReplaced = errors.New("the database was deleted or replaced")

// resultCode returns the primary SQLite result code of err, or 0.
func resultCode(err error) int {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return e.Code() & 0xff
	}
	return 0
}

// isFull reports whether the disk has no space for the database or its WAL index.
// SQLite reports the latter as an I/O error.
func isFull(err error) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && (e.Code() == codes.SQLITE_FULL || e.Code() == codes.SQLITE_IOERR_SHMSIZE)
}

func isBusy(err error) bool {
	c := resultCode(err)
	return c == codes.SQLITE_BUSY || c == codes.SQLITE_LOCKED || errors.Is(err, errLocked) || isIndexMapped(err)
}

// isIndexMapped reports whether SQLite may have failed to reset the log's index because a killed
// process still has it mapped. Windows may release the locks of such a process before its memory.
func isIndexMapped(err error) bool {
	e, ok := errors.AsType[*sqlite.Error](err)
	return runtime.GOOS == "windows" && ok && e.Code() == codes.SQLITE_IOERR_TRUNCATE
}

// wrapSQLiteError maps a SQLite error from before a commit to an error of package
// driver. Other errors are returned unchanged.
func wrapSQLiteError(path string, err error) error {
	if isFull(err) {
		return storeutil.Full("%s: the disk is full: %w; free some space", path, err)
	}
	switch resultCode(err) {
	case 0:
		return err
	case codes.SQLITE_CORRUPT, codes.SQLITE_NOTADB:
		return fmt.Errorf("%w: %s: %w; stop all clients and move the directory away, which discards its locks", driver.ErrCorrupt, path, err)
	case codes.SQLITE_READONLY, codes.SQLITE_PERM, codes.SQLITE_AUTH:
		return fmt.Errorf("%w: %s is not writable: %w; give this user write permission", driver.ErrRefused, path, err)
	case codes.SQLITE_CANTOPEN:
		return fmt.Errorf("%w: cannot open %s: %w; check the permissions of the file and its directory", driver.ErrRefused, path, err)
	case codes.SQLITE_CONSTRAINT: // this client's row was deleted
		return fmt.Errorf("%w: %s: this client's record was deleted: %w", ErrReplaced, path, err)
	case codes.SQLITE_IOERR, codes.SQLITE_NOMEM, codes.SQLITE_BUSY, codes.SQLITE_LOCKED, codes.SQLITE_INTERRUPT:
		return fmt.Errorf("%w: %s: %w", driver.ErrUnavailable, path, err)
	}
	return fmt.Errorf("%w: %s: %w", driver.ErrRefused, path, err)
}

// wrapOpenError is like statedir.WrapError, for a database file that existed a moment ago.
func wrapOpenError(path string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return replacedWhileOpening(path)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: %s is not writable: %w; give this user write permission", driver.ErrRefused, path, fs.ErrPermission)
	}
	return statedir.WrapError(err)
}

func replacedWhileOpening(path string) error {
	return fmt.Errorf("%w: %s: %w while being opened; try again", driver.ErrUnavailable, path, ErrReplaced)
}

// lockedError returns the error for a wait for the process pid whose context ended with err.
// On an overloaded machine, a running process can keep the lock for seconds.
func lockedError(path string, pid int, err error) error {
	if filelock.IsStopped(pid) {
		return contextError(fmt.Sprintf("%s is locked by pid %d, which is stopped; resume or end that process", path, pid), err)
	}
	return contextError(fmt.Sprintf("%s is locked by pid %d; try again when its write has ended", path, pid), errors.Join(ErrBusy, err))
}

// waitError returns the error for a wait whose context ended with err. The processes first and
// last blocked its start and its end, and are 0 if unknown.
func waitError(path string, first, last int, err error) error {
	switch {
	case first != last:
		err = errors.Join(lockerr.ErrOutpaced, err)
	case last != 0:
		return lockedError(path, last, err)
	}
	return contextError(path+" is busy with other writers", errors.Join(ErrBusy, err))
}

// contextError returns an ErrUnavailable caused by a context that is done. It wraps the
// context's error but omits its text, because the engine reports that itself.
func contextError(msg string, err error) error {
	return lockerr.Matching(fmt.Errorf("%w: %s", driver.ErrUnavailable, msg), err)
}

// Interrupted returns the error for an action on path whose context ended with err.
func Interrupted(path, action string, err error) error {
	if errors.Is(err, context.Canceled) {
		return contextError(path+": canceled while "+action, err)
	}
	return contextError(path+": timed out while "+action, errors.Join(ErrBusy, err))
}
