package sqlitestore

import (
	"crypto/rand"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// stateDir is the directory that holds a store's files:
//
//	locks.db, locks.db-wal, locks.db-shm   the database
//	client-ID                              liveness file, locked while the client is alive
//	pipe-ID                                named pipe for messages to the client's waiters
//	wake-XX                                wake file, touched for waiters without tickets and for values
//	other-default                          the path of a second default directory
type stateDir struct {
	path      string // absolute
	shared    bool
	isDefault bool // the environment selected the path
	fromURL   bool // errors refer to URL parameters instead of Options
}

// sharedMode is the mode of a newly created shared directory. New files inherit its
// group, whose members can all read and write the database and so must trust each
// other. The sticky bit is not set, because it would prevent users from opening each
// other's files.
const sharedMode = 0o770 | fs.ModeSetgid

func (d stateDir) databasePath() string { return filepath.Join(d.path, "locks.db") }

// fileMode returns the mode for new files in the directory.
func (d stateDir) fileMode() fs.FileMode {
	if !d.shared {
		return 0o600
	}
	info, err := os.Stat(d.path)
	if err != nil {
		return 0o660
	}
	return 0o600 | info.Mode()&0o066
}

// prepare creates the directory if necessary and checks that it is safe to use.
func (d stateDir) prepare() error {
	if err := d.check(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.mkdir(); err != nil {
		return err
	}
	return d.check()
}

// check checks that the directory is safe to use. It returns fs.ErrNotExist if the
// directory is missing but its location is supported.
func (d stateDir) check() error {
	if err := checkPlatform(); err != nil {
		return err
	}
	if err := d.checkLocal(); err != nil {
		return err
	}
	info, err := os.Stat(d.path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%w: %s is not a directory; choose another directory", driver.ErrRefused, d.path)
	}
	return d.checkPermissions(info)
}

func (d stateDir) mkdir() error {
	if !d.shared {
		return os.MkdirAll(d.path, 0o700)
	}
	err := os.Mkdir(d.path, 0o700)
	switch {
	case err == nil:
		return os.Chmod(d.path, sharedMode) // override the umask
	case errors.Is(err, fs.ErrExist):
		return nil
	}
	return d.sharedMkdirError(err)
}

func (d stateDir) sharedMkdirError(err error) error {
	return fmt.Errorf("%w: %w; run as root: install -d -m 2770 -g GROUP %s", driver.ErrRefused, err, d.path)
}

func (d stateDir) checkPermissions(info fs.FileInfo) error {
	if d.shared {
		return d.checkShared(info)
	}
	if uid := ownerOf(info); uid != os.Geteuid() {
		return &ownerError{uid: uid, error: fmt.Errorf("%w: %s belongs to user %d, but this process runs as user %d; %s", driver.ErrRefused, d.path, uid, os.Geteuid(), d.ownerRemedy(info.Mode()))}
	}
	if m := info.Mode().Perm(); m&0o022 != 0 {
		return fmt.Errorf("%w: %s is writable by other users (mode %#o), who could revoke its locks; run chmod go-w on it", driver.ErrRefused, d.path, m)
	}
	return nil
}

// An ownerError reports a private directory that belongs to another user.
type ownerError struct {
	error
	uid int
}

func (e *ownerError) Unwrap() error { return e.error }

// ownerRemedy returns the remedy for a directory that belongs to another user.
// If others can write to it, it is probably meant to be shared.
func (d stateDir) ownerRemedy(mode fs.FileMode) string {
	switch {
	case mode&0o022 == 0:
		return "run as the directory's owner"
	case d.fromURL:
		return "to share it, add ?system=true to the URL"
	}
	return "to share it, set Options.System"
}

// checkShared rejects modes under which one user would create files that another
// cannot open.
func (d stateDir) checkShared(info fs.FileInfo) error {
	m := info.Mode()
	switch {
	case m&fs.ModeSticky != 0:
		return fmt.Errorf("%w: %s has the sticky bit, so users cannot open each other's files; run chmod -t on it", driver.ErrRefused, d.path)
	case m&0o022 == 0o020 && m&fs.ModeSetgid == 0:
		return fmt.Errorf("%w: new files in %s would not inherit its group; run chmod g+s on it", driver.ErrRefused, d.path)
	}
	return nil
}

// checkLocal checks that the directory, or its nearest existing ancestor, is on a
// local file system.
func (d stateDir) checkLocal() error {
	dir := d.path
	kind, err := remoteFSType(dir)
	for err != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		kind, err = remoteFSType(dir)
	}
	if err != nil {
		return &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	if kind != "" {
		return fmt.Errorf("%w: %s is on %s, where machines do not see each other's file locks; choose a directory on a local disk", driver.ErrRefused, d.path, kind)
	}
	return nil
}

// createDatabase creates an empty database file if there is none. A new file is linked
// into place, so it appears with its final permissions and after its descriptor is
// closed. Closing it later would drop SQLite's POSIX locks.
func (d stateDir) createDatabase() error {
	path := d.databasePath()
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := d.create("new-" + rand.Text())
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := f.Close(); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// create creates a new file in the directory with the mode from fileMode.
func (d stateDir) create(name string) (*os.File, error) {
	mode := d.fileMode()
	f, err := os.OpenFile(filepath.Join(d.path, name), os.O_RDWR|os.O_CREATE|os.O_EXCL|noFollow, mode)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: the directory was removed while being opened: %w; try again", driver.ErrUnavailable, err)
	}
	if err != nil {
		return nil, err
	}
	if d.shared {
		err = f.Chmod(mode) // override the umask
	}
	if err != nil {
		_ = f.Close()
		_ = os.Remove(f.Name())
		return nil, err
	}
	return f, nil
}

// numWakeFiles is the number of wake files. Locks that share a file wake each other's
// waiters spuriously, which costs each waiter one query.
const numWakeFiles = 64

// wakeFile returns the file that is touched when the named lock may be free, or its value
// has changed.
func wakeFile(name string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	return fmt.Sprintf("wake-%02x", h.Sum32()%numWakeFiles)
}

// touch notifies watchers by updating a file's timestamps, or by creating a missing
// wake file. It does not open an existing file, so it works when the process has run
// out of descriptors. Errors are ignored because notifications are only an
// optimization.
func (d stateDir) touch(name string) {
	path := filepath.Join(d.path, name)
	if err := updateTimes(path); !errors.Is(err, fs.ErrNotExist) || !strings.HasPrefix(name, "wake-") {
		return
	}
	f, err := d.create(name)
	if err != nil { // another client created it first
		_ = updateTimes(path)
		return
	}
	_ = f.Close()
}
