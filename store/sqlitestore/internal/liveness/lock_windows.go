package liveness

import (
	"os"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// On Windows, a file counts as locked while it is open for writing. A byte-range lock would not
// do: children do not inherit it, and the system may release it long after a process has died.

// lockNew has nothing to do, because statedir.Dir.Create opened the file for writing.
func lockNew(*os.File) (bool, error) { return true, nil }

// openUnlocked opens a file that is not locked. It returns nil if that fails.
func openUnlocked(path string) *os.File {
	f, _ := statedir.OpenWithoutWriters(path)
	return f
}

// createMarker creates a directory, which openUnlocked cannot open. A link would need a privilege.
func createMarker(path string) error { return os.Mkdir(path, 0o700) }
