package output

import (
	"fmt"
	"strings"
	"time"
)

// A Snapshot is what "holdfast ls" has found in one read of the store.
type Snapshot struct {
	Time     time.Time
	Entries  []Entry
	Notes    []string // warnings and hints
	Failures []error  // why entries may be missing
}

// Notef adds a note.
func (s *Snapshot) Notef(format string, args ...any) {
	s.Notes = append(s.Notes, fmt.Sprintf(format, args...))
}

// unknown reports whether s is empty only because the store could not be read.
func (s *Snapshot) unknown() bool { return len(s.Entries) == 0 && len(s.Failures) > 0 }

// state returns a text that changes with the locks, but not with time or renewals. It only counts
// the messages, which contain times too.
func (s *Snapshot) state() string {
	var b strings.Builder
	fmt.Fprintln(&b, len(s.Notes), len(s.Failures))
	for _, e := range s.Entries {
		r := e.Record
		fmt.Fprintln(&b, e.Name(), r.Kind, recordToken(r), recordState(r), r.Count, jobFlags(r), r.Failed, r.Schedule, len(e.Deadlocks.Of(e.Holds)))
		for _, h := range e.Holds {
			silent := !h.SilentSince.IsZero()
			h.Since, h.Until, h.SilentSince = time.Time{}, time.Time{}, time.Time{}
			fmt.Fprintln(&b, h, silent)
		}
	}
	return b.String()
}
