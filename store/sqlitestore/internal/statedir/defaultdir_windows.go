package statedir

import (
	"path/filepath"

	"golang.org/x/sys/windows"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

func userDir(bool) (string, error) { return inKnownFolder(windows.FOLDERID_LocalAppData) }

func systemDir() (string, error) { return inKnownFolder(windows.FOLDERID_ProgramData) }

// inKnownFolder asks the system, because variables such as HOME differ between a user's shells
// and scheduled tasks.
func inKnownFolder(id *windows.KNOWNFOLDERID) (string, error) {
	folder, err := windows.KnownFolderPath(id, windows.KF_FLAG_DONT_VERIFY)
	if err != nil {
		return "", lockerr.Invalid("no default state directory: %w; give the store a path", err)
	}
	return filepath.Join(folder, "holdfast"), nil
}

func homeDir() string { return "" }

// OtherDefaults returns nil, because a user has only one default directory on Windows.
func (Dir) OtherDefaults() []Dir { return nil }

// RecordDefault has nothing to record on Windows.
func (Dir) RecordDefault() {}
