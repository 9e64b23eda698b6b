//go:build !windows

package liveness

import (
	"os"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// lockNew locks a file from statedir.Dir.Create. It reports false if another client was faster.
func lockNew(f *os.File) (bool, error) { return filelock.TryExclusive(f) }

// openUnlocked opens a file with a shared lock. It returns nil if that fails.
func openUnlocked(path string) *os.File {
	f, err := statedir.Open(path, os.O_RDONLY)
	if err != nil {
		return nil
	}
	if ok, _ := filelock.TryShared(f); !ok {
		_ = f.Close()
		return nil
	}
	return f
}

// createMarker creates a symbolic link that leads nowhere.
func createMarker(path string) error { return os.Symlink("proxy", path) }
