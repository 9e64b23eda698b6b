package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// WrapError maps a file system error, which already includes the path, to an error
// of package driver.
func WrapError(err error) error {
	switch {
	case errors.Is(err, driver.ErrRefused), errors.Is(err, driver.ErrUnavailable):
		return err
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w: %w; give all clients one directory that this user can write to", driver.ErrRefused, err)
	case isDiskFull(err):
		return storeutil.Full("%w; free some space", err)
	case isInUse(err):
		return fmt.Errorf("%w: %w; exclude the directory from backups and virus scans", driver.ErrUnavailable, err)
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return fmt.Errorf("%w: %w; raise the open file limit", driver.ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w; check the directory", driver.ErrRefused, err)
}

// An OwnerError reports a private directory that belongs to another user.
type OwnerError struct {
	error
	IsRoot bool // the owner is root
}

func (e *OwnerError) Unwrap() error { return e.error }
