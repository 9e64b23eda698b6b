package sqlitestore

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-go/holdfast"
)

// userDir returns the user's state directory. It ignores relative paths, as the XDG
// base directory specification requires.
func userDir() (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "holdfast"), nil
	}
	if home, ok := homeDir(); ok {
		return home.path, nil
	}
	return "", fmt.Errorf("%w: no default state directory: neither $XDG_STATE_HOME nor $HOME is an absolute path; set one of them", holdfast.ErrInvalid)
}

// homeDir returns the default directory of processes that have no XDG_STATE_HOME.
func homeDir() (d stateDir, ok bool) {
	home := os.Getenv("HOME")
	return stateDir{path: filepath.Join(home, ".local", "state", "holdfast")}, filepath.IsAbs(home)
}

// otherDefaultFile is a file in homeDir with the path of the directory that
// XDG_STATE_HOME selects. Processes without the variable cannot find that otherwise.
const otherDefaultFile = "other-default"

// OtherDefault returns the path of a second default store of this user. There are two if
// only some processes have XDG_STATE_HOME, as is common with cron, and their locks do
// not exclude each other. It returns "" if it knows of none, or if url does not select
// the default directory.
func OtherDefault(url string) string {
	o, err := parseURL(url)
	if err != nil {
		return ""
	}
	d, err := o.stateDir()
	if err != nil {
		return ""
	}
	return d.otherDefault()
}

func (d stateDir) otherDefault() string {
	home, ok := homeDir()
	if !ok || !d.isDefault {
		return ""
	}
	for _, other := range []stateDir{home, home.recordedDefault()} {
		if d.isOtherStore(other) {
			return other.path
		}
	}
	return ""
}

// isOtherStore reports whether other has a database of this user that is not d's.
func (d stateDir) isOtherStore(other stateDir) bool {
	theirs, err := os.Stat(other.databasePath())
	if err != nil || !filepath.IsAbs(other.path) || ownerOf(theirs) != os.Geteuid() {
		return false
	}
	ours, err := os.Stat(d.databasePath())
	return err != nil || !os.SameFile(ours, theirs)
}

// recordedDefault reads otherDefaultFile. The path is empty if there is none.
func (d stateDir) recordedDefault() stateDir {
	path, _ := os.ReadFile(filepath.Join(d.path, otherDefaultFile))
	return stateDir{path: string(path)}
}

// recordDefault writes otherDefaultFile if homeDir has a store besides d. It serves only
// a warning, so errors are ignored.
func (d stateDir) recordDefault() {
	home, ok := homeDir()
	if ok && d.isDefault && d.isOtherStore(home) && home.recordedDefault().path != d.path {
		_ = os.WriteFile(filepath.Join(home.path, otherDefaultFile), []byte(d.path), 0o600)
	}
}
