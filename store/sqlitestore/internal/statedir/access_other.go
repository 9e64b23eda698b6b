//go:build !windows

package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/holdfast-go/holdfast/driver"
)

// sharedMode is the mode of a newly created shared directory. New files inherit its
// group, whose members can all read and write the database and so must trust each
// other. The sticky bit is not set, because it would prevent users from opening each
// other's files.
const sharedMode = 0o770 | fs.ModeSetgid

func (d Dir) mkdirPrivate() error { return os.Mkdir(d.Path, 0o700) }

func (d Dir) mkdir() error {
	if !d.Shared {
		return os.MkdirAll(d.Path, 0o700)
	}
	err := d.mkdirPrivate()
	switch {
	case err == nil:
		return os.Chmod(d.Path, sharedMode) // override the umask
	case errors.Is(err, fs.ErrExist):
		return nil
	}
	return d.sharedMkdirError(err)
}

func (d Dir) sharedMkdirError(err error) error {
	return fmt.Errorf("%w: %w; run as root: install -d -m 2770 -g GROUP %s", driver.ErrRefused, err, d.Path)
}

func (d Dir) checkPermissions(info fs.FileInfo) error {
	if d.Shared {
		return d.checkShared(info)
	}
	if uid := ownerOf(info); uid != os.Geteuid() {
		return &OwnerError{IsRoot: uid == 0, error: fmt.Errorf("%w: %s belongs to user %d, but this process runs as user %d; %s", driver.ErrRefused, d.Path, uid, os.Geteuid(), d.ownerRemedy(info.Mode()))}
	}
	if m := info.Mode().Perm(); m&0o022 != 0 {
		return fmt.Errorf("%w: %s is writable by other users (mode %#o), who could revoke its locks; run chmod go-w on it", driver.ErrRefused, d.Path, m)
	}
	return nil
}

// ownerRemedy returns the remedy for a directory that belongs to another user.
// If others can write to it, it is probably meant to be shared.
func (d Dir) ownerRemedy(mode fs.FileMode) string {
	if mode&0o022 == 0 {
		return "run as the directory's owner"
	}
	return d.shareRemedy()
}

// checkShared rejects modes under which one user would create files that another
// cannot open.
func (d Dir) checkShared(info fs.FileInfo) error {
	m := info.Mode()
	switch {
	case m&fs.ModeSticky != 0:
		return fmt.Errorf("%w: %s has the sticky bit, so users cannot open each other's files; run chmod -t on it", driver.ErrRefused, d.Path)
	case m&0o022 == 0o020 && m&fs.ModeSetgid == 0:
		return fmt.Errorf("%w: new files in %s would not inherit its group; run chmod g+s on it", driver.ErrRefused, d.Path)
	}
	return nil
}
