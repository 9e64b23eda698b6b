package output

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// A Watch writes the snapshots of "holdfast ls --watch" to standard output. Their messages go
// there too, so that a reader learns when the last list is no longer current.
type Watch struct {
	out      *Printer
	location string
	last     string // the state of the last snapshot
}

// NewWatch returns a Watch of the store at location, with the settings of out.
func NewWatch(out *Printer, location string) *Watch { return &Watch{out: out, location: location} }

// Show redraws a terminal. Elsewhere, and in JSON, it appends s if the locks have changed.
func (w *Watch) Show(s Snapshot) error {
	if w.out.Quiet {
		s.Notes = nil
	}
	before := w.last
	w.last = s.state()
	width, height := screenSize()
	switch {
	case height > 0 && !w.out.JSON:
		scroll := ""
		if before == "" { // This keeps what is on the screen in the terminal's history.
			scroll = strings.Repeat("\n", height-1)
		}
		// Erasing line by line does not flicker. Nothing needs restoring when a signal ends the watch.
		const home, eraseLine, eraseBelow = "\x1b[H", "\x1b[K", "\x1b[J"
		return Write(scroll + home + eraseLine + strings.Join(w.screen(s, width, height), "\n"+eraseLine) + "\n" + eraseBelow)
	case w.last == before:
		return nil
	case w.out.JSON:
		return WriteRecords(w.object(s))
	}
	return Write(strings.Join(slices.Concat(w.heading(s), tableLines(s.Entries, width)), "\n") + "\n\n")
}

// heading returns the time and the store, and then the messages.
func (w *Watch) heading(s Snapshot) []string {
	lines := []string{s.Time.Local().Format(time.DateTime) + "  " + w.location}
	problem := "the list is incomplete"
	if s.unknown() {
		problem = "the locks are unknown"
	}
	for _, err := range s.Failures {
		lines = append(lines, fmt.Sprintf("%s (retrying): %v", problem, err))
	}
	return w.sanitize(append(lines, s.Notes...))
}

func (w *Watch) sanitize(texts []string) (safe []string) {
	for _, text := range texts {
		safe = append(safe, w.out.Sanitize(text))
	}
	return safe
}

func tableLines(entries []Entry, width int) []string {
	if len(entries) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(List(entries, width), "\n"), "\n")
}

// screen returns lines that fit on a terminal and leave its last line to the cursor.
func (w *Watch) screen(s Snapshot, width, height int) (lines []string) {
	for _, text := range w.heading(s) {
		lines = append(lines, strings.Split(widths.Wrap(text, width), "\n")...)
	}
	if len(s.Entries) > 0 {
		lines = append(clip(lines, width, height/2), tableLines(s.Entries, width)...)
	}
	return clip(lines, width, height-1)
}

// clip shortens lines to n, the last of which counts those that are missing.
func clip(lines []string, width, n int) []string {
	if n = max(n, 1); len(lines) <= n {
		return lines
	}
	return append(lines[:n-1], truncate(fmt.Sprintf("… %d more lines", len(lines)-n+1), width))
}

// watchObject is one line of ls --watch --json.
type watchObject struct {
	Time     time.Time `json:"time"`
	Locks    []any     `json:"locks,omitzero"` // nil if they are unknown
	Warnings []string  `json:"warnings,omitempty"`
	Error    string    `json:"error,omitempty"`
}

func (w *Watch) object(s Snapshot) watchObject {
	o := watchObject{Time: lockjson.Time(s.Time), Warnings: w.sanitize(s.Notes)}
	if !s.unknown() {
		o.Locks = append([]any{}, ListJSON(s.Entries)...)
	}
	if err := errors.Join(s.Failures...); err != nil {
		o.Error = w.out.Sanitize(err.Error())
	}
	return o
}
