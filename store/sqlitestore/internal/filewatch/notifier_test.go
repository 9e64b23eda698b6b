//go:build linux || darwin || freebsd

package filewatch

import (
	"os"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// watchLock watches lock "n" and its holder, and returns the files of the events.
func watchLock(t *testing.T, d statedir.Dir, holder string) <-chan string {
	t.Helper()
	if !Supported {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	events := make(chan string, 100)
	n := NewNotifier(d, liveness.FileName(newLiveness(t, d).ID), func(file string) { events <- file }, func(driver.Event) {})
	t.Cleanup(n.Close)
	if n.WatchLock("n", holder) == nil {
		t.Fatal("cannot watch the lock")
	}
	return events
}

func newLiveness(t *testing.T, d statedir.Dir) *liveness.File {
	t.Helper()
	l, err := liveness.Create(d)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Discard)
	return l
}

func wantEvent(t *testing.T, events <-chan string, file string) {
	t.Helper()
	if got := testutil.Receive(t, "a file event", events); got != file {
		t.Fatalf("got an event for %q, want one for %q", got, file)
	}
}

func TestUnrelatedFilesCauseNoEvents(t *testing.T) {
	d := statedir.Dir{Path: t.TempDir()}
	events := watchLock(t, d, "")
	for range 3 {
		Touch(d, WakeFile("m"))
		newLiveness(t, d).Discard()
		Touch(d, WakeFile("n"))
		wantEvent(t, events, WakeFile("n"))
	}
}

func TestDeathCausesEvent(t *testing.T) {
	d := statedir.Dir{Path: t.TempDir()}
	l := newLiveness(t, d)
	events := watchLock(t, d, l.ID)
	// A liveness check must not generate an event.
	if liveness.IsDead(d, l.ID) {
		t.Fatal("IsDead = true for a live client")
	}
	Touch(d, WakeFile("n"))
	wantEvent(t, events, WakeFile("n"))
	if err := l.OSFile().Close(); err != nil {
		t.Fatal(err)
	}
	wantEvent(t, events, liveness.FileName(l.ID))
	if !liveness.IsDead(d, l.ID) {
		t.Error("IsDead = false for a dead client")
	}
}

func TestDirectoryRemovalCausesEvent(t *testing.T) {
	d := statedir.Dir{Path: t.TempDir()}
	events := watchLock(t, d, "")
	if err := os.RemoveAll(d.Path); err != nil {
		t.Fatal(err)
	}
	for testutil.Receive(t, "the wake file's event", events) != WakeFile("n") {
	}
}
