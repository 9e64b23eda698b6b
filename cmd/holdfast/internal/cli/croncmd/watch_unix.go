//go:build unix

package croncmd

import (
	"errors"
	"os"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/textfile"
)

const watchInterval = 2 * time.Second

var errNotRegular = errors.New("it is not a regular file")

// A version is the result of one read of the crontab. It is checked and loaded without another read,
// because a writer may empty the file at any time.
type version struct {
	content string
	err     error
}

func (v version) equal(other version) bool {
	return v.content == other.content && (v.err == nil) == (other.err == nil)
}

// A watcher notices that a file has changed. It compares the content, which works for every way of
// saving or mounting a file.
type watcher struct {
	path           string
	reported, seen version
	inUse          version
	refused        bool // a later version has errors or looks damaged

	// endsLines reports whether the last text that was loaded ended with a line feed. Some files never
	// do, such as a ConfigMap that is written with "|-".
	endsLines bool
}

// first is like current, but also reads a pipe.
func (w *watcher) first() version {
	v := w.current()
	if v.err == errNotRegular {
		v.content, v.err = crontab.Read(w.path)
	}
	return v
}

// current returns the present version, which changed will not report.
func (w *watcher) current() version {
	w.seen = w.read()
	w.reported = w.seen
	return w.seen
}

// changed reports, once, a new version that the previous call has seen too. A file that is still being
// written might lack some of its jobs.
func (w *watcher) changed() (version, bool) {
	before := w.seen
	w.seen = w.read()
	if !w.seen.equal(before) || w.seen.equal(w.reported) {
		return version{}, false
	}
	w.reported = w.seen
	return w.seen, true
}

// loaded notes that v is now in use.
func (w *watcher) loaded(v version) {
	w.inUse, w.refused = v, false
	if text := textfile.Decode(v.content); text != "" {
		w.endsLines = endsLine(text)
	}
}

// damage returns a warning if v looks like the remains of a failed write, and otherwise "".
func (w *watcher) damage(v version) string {
	switch text := textfile.Decode(v.content); {
	case v.err != nil: // The load reports that.
	case text == "":
		return "is empty, so " + keptPrevious + "; to stop all jobs, use holdfast jobs --pause"
	case w.endsLines && !endsLine(text):
		return "lacks its final line feed and may have been cut off, so " + keptPrevious + "; add the line feed, or send SIGHUP"
	}
	return ""
}

func endsLine(text string) bool {
	return strings.HasSuffix(text, "\n") || strings.HasSuffix(text, "\r")
}

func (w *watcher) read() (v version) {
	if info, err := os.Stat(w.path); err == nil && !info.Mode().IsRegular() { // A pipe can be read only once.
		return version{err: errNotRegular}
	}
	v.content, v.err = crontab.Read(w.path)
	return v
}
