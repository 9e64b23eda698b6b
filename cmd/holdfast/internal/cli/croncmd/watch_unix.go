//go:build unix

package croncmd

import (
	"crypto/sha256"
	"os"
	"time"

	"github.com/holdfast-go/holdfast/internal/usertext"
)

const watchInterval = 2 * time.Second

// A watcher notices that a file has changed. It compares the content, which works for every way of
// saving or mounting a file.
type watcher struct {
	path           string
	reported, seen digest
}

// A digest is zero for a file that cannot be read.
type digest [sha256.Size]byte

// reset accepts the present content. Call it before the file is loaded.
func (w *watcher) reset() {
	w.seen = w.read()
	w.reported = w.seen
}

// changed reports, once, new content that the previous call has seen too. A file that is still being
// written might lack some of its jobs.
func (w *watcher) changed() bool {
	now := w.read()
	stable := now == w.seen
	if w.seen = now; !stable || now == w.reported {
		return false
	}
	w.reported = now
	return true
}

func (w *watcher) read() digest {
	if info, err := os.Stat(w.path); err != nil || !info.Mode().IsRegular() { // Reading would empty a pipe.
		return digest{}
	}
	f, err := os.Open(w.path)
	if err != nil {
		return digest{}
	}
	defer f.Close()
	content, err := usertext.ReadAll(f)
	if err != nil {
		return digest{}
	}
	return sha256.Sum256([]byte(content))
}
