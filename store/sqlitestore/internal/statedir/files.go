package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

const databaseFile = "locks.db"

// File returns the path of the named file in the directory.
func (d Dir) File(name string) string { return filepath.Join(d.Path, name) }

// DatabasePath returns the path of the database's main file.
func (d Dir) DatabasePath() string { return d.File(databaseFile) }

// FileMode returns the mode for new files in the directory.
func (d Dir) FileMode() fs.FileMode {
	if !d.Shared {
		return 0o600
	}
	info, err := os.Stat(d.Path)
	if err != nil {
		return 0o660
	}
	return 0o600 | info.Mode()&0o066
}

// CreateDatabase creates an empty database file if there is none.
func (d Dir) CreateDatabase() error {
	if _, err := os.Lstat(d.DatabasePath()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.createEmpty(databaseFile); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// Create creates a new file for all users of the directory, and opens it for reading and writing.
func (d Dir) Create(name string) (*os.File, error) {
	f, err := d.createNew(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: the directory was removed while being opened: %w; try again", driver.ErrUnavailable, err)
	}
	return f, err
}

// ClientIDs lists the clients that have a file whose name is prefix and their ID.
// It lists none if the directory cannot be read.
func (d Dir) ClientIDs(prefix string) (ids []string) {
	entries, _ := os.ReadDir(d.Path)
	for _, e := range entries {
		if id, ok := strings.CutPrefix(e.Name(), prefix); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

// Open opens an existing file in a state directory. It does not follow a symbolic link, which
// another user may have put there.
func Open(path string, flag int) (*os.File, error) { return os.OpenFile(path, flag|noFollow, 0) }

// IsFileAt reports whether path refers to f.
func IsFileAt(f *os.File, path string) bool {
	a, err := f.Stat()
	if err != nil {
		return false
	}
	b, err := Identify(path)
	return err == nil && os.SameFile(a, b)
}
