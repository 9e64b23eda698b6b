package output

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestWatchFitsTheScreen(t *testing.T) {
	w := NewWatch(NewPrinter(io.Discard), "redis://a")
	s := Snapshot{Entries: slices.Repeat(crowdedList("k"), 20), Failures: []error{errors.New("\x1b[2J" + strings.Repeat("long ", 20))}}
	for _, size := range [][2]int{{80, 24}, {40, 10}, {5, 2}} {
		lines := w.screen(s, size[0], size[1])
		if len(lines) != size[1]-1 || slices.ContainsFunc(lines, func(l string) bool { return displayWidth(l) > size[0] || strings.Contains(l, "\x1b") }) {
			t.Errorf("on a screen of %v: got %q", size, lines)
		}
	}
	if lines := w.screen(s, 80, 24); !strings.HasPrefix(lines[1], "the list is incomplete") || lines[22] != "… 22 more lines" {
		t.Errorf("got %q, want the failure and the number of missing rows", lines)
	}
}
