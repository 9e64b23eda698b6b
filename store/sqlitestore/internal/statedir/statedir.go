// Package statedir selects, creates and checks the directory that holds a store's files:
//
//	locks.db, locks.db-wal, locks.db-shm   the database
//	client-ID                              liveness file, locked while the client is alive
//	proxy-ID                               the same for a proxy, whose client-ID is only a marker
//	pipe-ID                                named pipe for messages to the client's waiters
//	wake-XX                                wake file, touched for values, and if a pipe fails
//	writers                                on Windows, the file in whose lock writers queue
//	other-defaults                         links to the user's other default directories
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
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/machine"
)

// A Dir is a state directory, which need not exist yet. It is safe for concurrent use.
type Dir struct {
	Path    string // absolute
	Shared  bool   // other users may use it
	FromURL bool   // errors refer to URL parameters instead of Options

	// InContainer is set for a default directory in a container. XDG_STATE_HOME may select a volume
	// there, so that directory is used even if it is new, and has values of its own.
	InContainer bool

	home string // the result of homeDir if the environment selected the path, and otherwise ""
}

// Select returns the directory at path. An empty path selects the user's default directory, or
// the machine's if shared is set. Select creates nothing.
func Select(path string, shared bool) (d Dir, err error) {
	d = Dir{Shared: shared}
	if path == "" && !shared {
		d.home, d.InContainer = homeDir(), machine.InContainer(machine.Root)
		path, err = userDir(d.InContainer)
	} else if path == "" {
		path, err = systemDir()
	}
	if err != nil {
		return Dir{}, err
	}
	if d.Path, err = filepath.Abs(path); err != nil {
		return Dir{}, lockerr.Invalid("directory %q: %w; use an absolute path", path, err)
	}
	return d, nil
}

// IsInHome reports whether d is the default directory below $HOME.
func (d Dir) IsInHome() bool { return d.Path == d.home }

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
		return fmt.Errorf("%w: %s is not a directory; give the directory that the other clients use", driver.ErrRefused, d.Path)
	}
	return d.checkPermissions(info)
}

func (d Dir) shareRemedy() string {
	if d.FromURL {
		return "to share it, add ?system=true to the URL"
	}
	return "to share it, set Options.System"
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
