//go:build !windows

package statedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// systemDir returns the default directory for locks shared between users.
func systemDir() (string, error) { return "/var/lib/holdfast", nil }

// userDir returns the user's state directory. It ignores relative paths, as the XDG
// base directory specification requires.
func userDir(inContainer bool) (string, error) {
	path, err := selectUserDir(inContainer)
	if name := damagedVariable(); name != "" && err == nil {
		return "", lockerr.Invalid("$%s has quotes, white space or an invisible character around it; remove them, or use the URL sqlite:%s to keep the same locks",
			name, storeurl.EscapePath(path))
	}
	return path, err
}

// damagedVariable returns the name of a variable that selects the directory and has a slip, or "".
func damagedVariable() string {
	for _, name := range []string{"XDG_STATE_HOME", "HOME"} {
		switch dir := os.Getenv(name); {
		case dir != usertext.Value(dir):
			return name
		case filepath.IsAbs(dir):
			return ""
		}
	}
	return ""
}

// selectUserDir prefers the home, because cron lacks the XDG_STATE_HOME of a login profile. It keeps
// a store that exists below XDG_STATE_HOME. A process that has that path in its URL checks no other
// directory, and would become a second holder.
func selectUserDir(inContainer bool) (string, error) {
	home := homeDir()
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		state := Dir{Path: filepath.Join(dir, "holdfast")}
		_, err := os.Lstat(state.DatabasePath())
		isNew := errors.Is(err, fs.ErrNotExist)
		if inContainer || !isNew || home == "" || !(Dir{Path: home}).canHoldStore() {
			return state.Path, nil
		}
	}
	if home != "" {
		return home, nil
	}
	return "", lockerr.Invalid("no default state directory: neither $XDG_STATE_HOME nor $HOME is an absolute path; set one of them")
}

// canHoldStore reports whether this process can use or create d, which is below $HOME.
func (d Dir) canHoldStore() bool {
	err := d.Check()
	return (err == nil || errors.Is(err, fs.ErrNotExist)) && d.isInOwnHome()
}

// homeDir returns the default directory of processes that have no XDG_STATE_HOME, or "".
func homeDir() string {
	if home := os.Getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".local", "state", "holdfast")
	}
	return ""
}
