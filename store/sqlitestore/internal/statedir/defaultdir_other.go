//go:build !windows

package statedir

import (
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
func userDir() (string, error) {
	path, err := selectUserDir()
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

func selectUserDir() (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "holdfast"), nil
	}
	if home := homeDir(); home != "" {
		return home, nil
	}
	return "", lockerr.Invalid("no default state directory: neither $XDG_STATE_HOME nor $HOME is an absolute path; set one of them")
}

// homeDir returns the default directory of processes that have no XDG_STATE_HOME, or "".
func homeDir() string {
	if home := os.Getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".local", "state", "holdfast")
	}
	return ""
}
