//go:build !linux

package filewatch

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Supported reports whether file notifications are supported on this system.
const Supported = false

const pollInterval = 250 * time.Millisecond

// watcher polls the timestamp of one file, the client's own, so that a holder learns of a
// revocation before its next renewal. Waiters poll the database on this system.
type watcher struct {
	dir, name string
	touched   time.Time
	closed    chan struct{}
}

func newWatcher(dir string) (*watcher, error) {
	return &watcher{dir: dir, closed: make(chan struct{})}, nil
}

// add accepts only the first file, which must be added before w is shared.
func (w *watcher) add(name string) error {
	if w.name != "" {
		return errors.ErrUnsupported
	}
	w.name = name
	w.touched = w.modTime()
	return nil
}

func (w *watcher) modTime() time.Time {
	info, err := statedir.Identify(filepath.Join(w.dir, w.name))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// read calls handle when the file has been touched, until w is closed.
func (w *watcher) read(handle func(file string)) error {
	for poll := time.Tick(pollInterval); ; {
		select {
		case <-w.closed:
			return nil
		case <-poll:
		}
		if t := w.modTime(); !t.Equal(w.touched) {
			w.touched = t
			handle(w.name)
		}
	}
}

func (w *watcher) close() { close(w.closed) }
