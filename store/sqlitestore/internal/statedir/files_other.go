//go:build !windows

package statedir

import (
	"crypto/rand"
	"errors"
	"os"
	"syscall"
)

// createEmpty creates an empty file, or returns fs.ErrExist. The file is linked into place, so
// it appears with its final permissions and after its descriptor is closed. Closing it later
// would drop SQLite's POSIX locks.
func (d Dir) createEmpty(name string) error {
	f, err := d.Create("new-" + rand.Text())
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := f.Close(); err != nil {
		return err
	}
	return os.Link(f.Name(), d.File(name))
}

// createNew creates a file with the mode from FileMode.
func (d Dir) createNew(name string) (*os.File, error) {
	mode := d.FileMode()
	f, err := os.OpenFile(d.File(name), os.O_RDWR|os.O_CREATE|os.O_EXCL|noFollow, mode)
	if err != nil || !d.Shared {
		return f, err
	}
	if err := f.Chmod(mode); err != nil { // override the umask
		_ = f.Close()
		_ = os.Remove(f.Name())
		return nil, err
	}
	return f, nil
}

// Identify is os.Lstat, for use with os.SameFile.
func Identify(path string) (os.FileInfo, error) { return os.Lstat(path) }

func isDiskFull(err error) bool { return errors.Is(err, syscall.ENOSPC) }

// isInUse reports false, because only Windows lets one program keep another from opening a file.
func isInUse(error) bool { return false }
