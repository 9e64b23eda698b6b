// Package statedir selects, creates and checks the directory that holds a store's files:
//
//	locks.db, locks.db-wal, locks.db-shm   the database
//	client-ID                              liveness file, locked while the client is alive
//	pipe-ID                                named pipe for messages to the client's waiters
//	wake-XX                                wake file, touched for waiters without tickets and for values
//	other-default                          the path of a second default directory
//
// Most errors are those of the file system. WrapError turns them into errors of package driver.
package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-go/holdfast/driver"
)

// A Dir is a state directory, which need not exist yet. It is safe for concurrent use.
type Dir struct {
	Path      string // absolute
	Shared    bool   // other users may use it
	IsDefault bool   // the environment selected the path
	FromURL   bool   // errors refer to URL parameters instead of Options
}

// sharedMode is the mode of a newly created shared directory. New files inherit its
// group, whose members can all read and write the database and so must trust each
// other. The sticky bit is not set, because it would prevent users from opening each
// other's files.
const sharedMode = 0o770 | fs.ModeSetgid

// Prepare creates the directory if necessary and checks that it is safe to use.
func (d Dir) Prepare() error {
	if err := d.Check(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.mkdir(); err != nil {
		return err
	}
	return d.Check()
}

// Check checks that the directory is safe to use. It returns fs.ErrNotExist if the
// directory is missing but its location is supported.
func (d Dir) Check() error {
	if err := CheckPlatform(); err != nil {
		return err
	}
	if err := d.checkLocal(); err != nil {
		return err
	}
	info, err := os.Stat(d.Path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%w: %s is not a directory; choose another directory", driver.ErrRefused, d.Path)
	}
	return d.checkPermissions(info)
}

func (d Dir) mkdir() error {
	if !d.Shared {
		return os.MkdirAll(d.Path, 0o700)
	}
	err := os.Mkdir(d.Path, 0o700)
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
		return &OwnerError{UID: uid, error: fmt.Errorf("%w: %s belongs to user %d, but this process runs as user %d; %s", driver.ErrRefused, d.Path, uid, os.Geteuid(), d.ownerRemedy(info.Mode()))}
	}
	if m := info.Mode().Perm(); m&0o022 != 0 {
		return fmt.Errorf("%w: %s is writable by other users (mode %#o), who could revoke its locks; run chmod go-w on it", driver.ErrRefused, d.Path, m)
	}
	return nil
}

// ownerRemedy returns the remedy for a directory that belongs to another user.
// If others can write to it, it is probably meant to be shared.
func (d Dir) ownerRemedy(mode fs.FileMode) string {
	switch {
	case mode&0o022 == 0:
		return "run as the directory's owner"
	case d.FromURL:
		return "to share it, add ?system=true to the URL"
	}
	return "to share it, set Options.System"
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

// checkLocal checks that the directory, or its nearest existing ancestor, is on a
// local file system.
func (d Dir) checkLocal() error {
	dir := d.Path
	kind, err := remoteFSType(dir)
	for err != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		kind, err = remoteFSType(dir)
	}
	if err != nil {
		return &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	if kind != "" {
		return fmt.Errorf("%w: %s is on %s, where machines do not see each other's file locks; choose a directory on a local disk", driver.ErrRefused, d.Path, kind)
	}
	return nil
}
