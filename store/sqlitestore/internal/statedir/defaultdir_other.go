//go:build !windows

package statedir

import (
	"os"
	"path/filepath"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// systemDir returns the default directory for locks shared between users.
func systemDir() (string, error) { return "/var/lib/holdfast", nil }

// userDir returns the user's state directory. It ignores relative paths, as the XDG
// base directory specification requires.
func userDir() (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "holdfast"), nil
	}
	if home, ok := homeDir(); ok {
		return home.Path, nil
	}
	return "", lockerr.Invalid("no default state directory: neither $XDG_STATE_HOME nor $HOME is an absolute path; set one of them")
}

// homeDir returns the default directory of processes that have no XDG_STATE_HOME.
func homeDir() (d Dir, ok bool) {
	home := os.Getenv("HOME")
	return Dir{Path: filepath.Join(home, ".local", "state", "holdfast")}, filepath.IsAbs(home)
}

// otherDefaultFile is a file in homeDir with the path of the directory that
// XDG_STATE_HOME selects. Processes without the variable cannot find that otherwise.
const otherDefaultFile = "other-default"

// OtherDefault returns the path of a second default store of this user. It returns "" if it
// knows of none, or if d is not the default directory.
func (d Dir) OtherDefault() string {
	home, ok := homeDir()
	if !ok || !d.IsDefault {
		return ""
	}
	for _, other := range []Dir{home, home.recordedDefault()} {
		if d.isOtherStore(other) {
			return other.Path
		}
	}
	return ""
}

// isOtherStore reports whether other has a database of this user that is not d's.
func (d Dir) isOtherStore(other Dir) bool {
	theirs, err := os.Stat(other.DatabasePath())
	if err != nil || !filepath.IsAbs(other.Path) || ownerOf(theirs) != os.Geteuid() {
		return false
	}
	ours, err := os.Stat(d.DatabasePath())
	return err != nil || !os.SameFile(ours, theirs)
}

// recordedDefault reads otherDefaultFile. The path is empty if there is none.
func (d Dir) recordedDefault() Dir {
	path, _ := os.ReadFile(filepath.Join(d.Path, otherDefaultFile))
	return Dir{Path: string(path)}
}

// RecordDefault lets OtherDefault find d in processes without XDG_STATE_HOME, if they have a
// store of their own. It serves only a warning, so errors are ignored.
func (d Dir) RecordDefault() {
	home, ok := homeDir()
	if ok && d.IsDefault && d.isOtherStore(home) && home.recordedDefault().Path != d.Path {
		_ = os.WriteFile(filepath.Join(home.Path, otherDefaultFile), []byte(d.Path), 0o600)
	}
}
