//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func privateDir(t testing.TB) statedir.Dir {
	t.Helper()
	d := statedir.Dir{Path: filepath.Join(t.TempDir(), "locks")}
	if err := d.Prepare(); err != nil {
		t.Fatal(err)
	}
	return d
}

// A process that has run out of file descriptors can still release locks, so it must
// still be able to wake waiters.
func TestReleaseWithoutDescriptors(t *testing.T) {
	if !filewatch.Supported {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	d, events := privateDir(t), make(chan string, 100)
	n := filewatch.NewNotifier(d, filewatch.WakeFile("n"), func(file string) { events <- file }, func(driver.Event) {})
	defer n.Close()
	if filewatch.Touch(d, filewatch.WakeFile("n")); !n.Start() {
		t.Fatal("cannot watch the wake file")
	}
	a := testStore(t, d.Path)
	g := mustTry(t, a, "n", time.Hour)
	enqueue(t, testStore(t, d.Path), "n")
	var original unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &original); err != nil {
		t.Fatal(err)
	}
	none := original
	none.Cur = 0
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &none); err != nil {
		t.Fatal(err)
	}
	_, err := a.Release(t.Context(), g.Hold)
	if err := errors.Join(err, unix.Setrlimit(unix.RLIMIT_NOFILE, &original)); err != nil {
		t.Fatal(err)
	}
	if got := testutil.Receive(t, "a file event", events); got != filewatch.WakeFile("n") {
		t.Errorf("got an event for %q, want one for the wake file", got)
	}
}

// Without a watcher, Wait falls back to polling.
func TestPolling(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	a, b := testStore(t, dir), testStore(t, dir)
	g := mustTry(t, a, "n", time.Hour)
	odb, err := b.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	odb.notifier.Close() // prevents the watcher from starting
	b.DisableRecheck()
	q := enqueue(t, b, "n")
	before := requests(b)
	done := make(chan error)
	go func() { done <- b.Wait(t.Context(), q.r, q.busy) }()
	testutil.Eventually(t, "the waiter has polled once", func() bool { return requests(b) >= before+2 })
	if _, err := a.Release(t.Context(), g.Hold); err != nil {
		t.Fatal(err)
	}
	if err := testutil.Receive(t, "the result of Wait", done); err != nil {
		t.Error(err)
	}
}

// Every way of ending a hold wakes a waiter in another client.
func TestEndingHoldWakesWaiter(t *testing.T) {
	for name, free := range map[string]func(t *testing.T, s *Store, h driver.Hold) error{
		"release": func(t *testing.T, s *Store, h driver.Hold) error {
			_, err := s.Release(t.Context(), h)
			return err
		},
		"minimum hold": func(t *testing.T, s *Store, h driver.Hold) error {
			h.Rest = time.Hour
			_, err := s.Release(t.Context(), h)
			return err
		},
		"break": func(t *testing.T, s *Store, h driver.Hold) error {
			return s.Break(t.Context(), h.Name, h.Owner, h.Token, true)
		},
		"break of a tombstone": func(t *testing.T, s *Store, h driver.Hold) error {
			execSQL(t, s, "UPDATE holds SET state = 3, client = NULL")
			return s.Break(t.Context(), h.Name, h.Owner, h.Token, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "locks")
			a, b := testStore(t, dir), testStore(t, dir)
			b.DisableRecheck()
			g := mustTry(t, a, "n", time.Hour)
			q := enqueue(t, b, "n")
			done := make(chan error)
			go func() { done <- b.Wait(t.Context(), q.r, q.busy) }()
			testutil.Eventually(t, "the waiter watches the holder", b.WatchesHolder)
			if err := free(t, a, g.Hold); err != nil {
				t.Fatal(err)
			}
			if err := testutil.Receive(t, "the result of Wait", done); err != nil {
				t.Error(err)
			}
		})
	}
}

// On a busy machine, a dead client's flock may be released long after the close event.
func TestDelayedFlockRelease(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	a, b := testStore(t, dir), testStore(t, dir)
	b.DisableRecheck()
	mustTry(t, a, "n", time.Hour)
	q := enqueue(t, b, "n")
	done := make(chan error)
	go func() { done <- b.Wait(t.Context(), q.r, q.busy) }()
	holder := a.current.Load().liveness
	testutil.Eventually(t, "the waiter watches the holder", b.WatchesHolder)
	filewatch.Touch(a.dir, liveness.FileName(holder.ID))
	select {
	case err := <-done:
		t.Fatalf("Wait returned %v while the holder's liveness file was locked", err)
	case <-time.After(300 * time.Millisecond): // simulates the kernel's delay
	}
	if err := unix.Flock(int(holder.OSFile().Fd()), unix.LOCK_UN); err != nil {
		t.Fatal(err)
	}
	if err := testutil.Receive(t, "the result of Wait", done); err != nil {
		t.Error(err)
	}
}

// The holder is notified of a revocation without waiting for a renewal, even if it has
// never renewed.
func TestBreakNotifiesHolder(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ now, renewed bool }{
		"revoke": {false, true}, "now": {true, true}, "revoke before a renewal": {false, false}, "now before a renewal": {true, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "locks")
			events := make(chan driver.Event, 10)
			a, b := testStore(t, dir), testStore(t, dir)
			a.Attach(driver.ClientInfo{ID: "a"}, func(e driver.Event) { events <- e })
			g := mustTry(t, a, "n", time.Hour)
			if c.renewed {
				a.Renew(t.Context(), []driver.Hold{g.Hold}, func(_ int, _ driver.Validity, err error) {
					if err != nil {
						t.Fatal(err)
					}
				})
			}
			if err := b.Break(t.Context(), "n", g.Hold.Owner, g.Hold.Token, c.now); err != nil {
				t.Fatal(err)
			}
			want := driver.Event{Kind: driver.Revoked, Name: "n", Owner: g.Hold.Owner}
			if e := testutil.Receive(t, "the revocation event", events); e != want {
				t.Errorf("event = %+v, want %+v", e, want)
			}
		})
	}
}

func testStore(t testing.TB, dir string) *Store {
	t.Helper()
	s, err := NewStore(&Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(context.Background()); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	return s
}
