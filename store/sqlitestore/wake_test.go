//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func private(t *testing.T) place {
	t.Helper()
	p := place{dir: filepath.Join(t.TempDir(), "locks")}
	if err := p.prepare(); err != nil {
		t.Fatal(err)
	}
	return p
}

func silent(c <-chan struct{}) bool {
	select {
	case <-c:
		return false
	default:
		return true
	}
}

func newTestHub(t *testing.T, p place) *hub {
	t.Helper()
	h := newHub(p.dir, "client-own", func() {}, func(driver.Event) {})
	t.Cleanup(h.close)
	if !canWatch {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	if !h.start() {
		t.Fatal("cannot watch the folder")
	}
	return h
}

func TestTouchIsHeard(t *testing.T) {
	p := private(t)
	h := newTestHub(t, p)
	n, m := h.listen(bucket("n")), h.listen(bucket("m"))
	if n.bucket == m.bucket {
		t.Fatal("the names of this test share a bucket")
	}
	for range 3 { // made, and touched again
		p.touch(n.bucket)
		testutil.Receive(t, "the notification of a touch", n.signal)
	}
	if !silent(m.signal) || !silent(n.death) {
		t.Error("a touch was heard by the wrong listener")
	}
	h.mute(n)
	h.mute(m)
	if len(h.listeners) > 0 {
		t.Errorf("listeners are left: %v", h.listeners)
	}
}

// TestTouchWithoutDescriptors: a program that has run out of files releases its locks
// all the same, and others wait for them.
func TestTouchWithoutDescriptors(t *testing.T) {
	p := private(t)
	l := newTestHub(t, p).listen(bucket("n"))
	p.touch(l.bucket) // which makes the file
	testutil.Receive(t, "the notification of a touch", l.signal)
	var usual unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	none := usual
	none.Cur = 0
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &none); err != nil {
		t.Fatal(err)
	}
	p.touch(l.bucket)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	testutil.Receive(t, "the notification of a touch without a file descriptor", l.signal)
}

func TestDeathIsHeard(t *testing.T) {
	p := private(t)
	h := newTestHub(t, p)
	l, err := p.live()
	if err != nil {
		t.Fatal(err)
	}
	e := h.listen(bucket("n"))
	h.follow(e, liveFile(l.id))
	// Looking at it is not heard.
	if p.isDead(l.id) {
		t.Fatal("a living client is dead")
	}
	p.touch(bucket("n"))
	testutil.Receive(t, "the notification of a touch", e.signal)
	if !silent(e.death) {
		t.Fatal("a look at a living client was heard as its death")
	}
	if err := l.file.Close(); err != nil {
		t.Fatal(err)
	}
	testutil.Receive(t, "the notification of the client's death", e.death)
	if !p.isDead(l.id) {
		t.Error("a dead client lives")
	}
}

// TestFolderGoneWhileOpened: to try again helps, since the folder is made anew.
func TestFolderGoneWhileOpened(t *testing.T) {
	p := private(t)
	if err := os.RemoveAll(p.dir); err != nil {
		t.Fatal(err)
	}
	_, live := p.live()
	_, database := p.createDatabase()
	for _, err := range []error{explainFile(live), explainFile(database)} {
		if !errors.Is(err, driver.ErrUnavailable) || errors.Is(err, driver.ErrRefused) {
			t.Errorf("it was told as %v, want %v", err, driver.ErrUnavailable)
		}
	}
}

func TestFolderGoneIsHeard(t *testing.T) {
	p := private(t)
	h := newTestHub(t, p)
	e := h.listen(bucket("n"))
	if err := os.RemoveAll(p.dir); err != nil {
		t.Fatal(err)
	}
	testutil.Receive(t, "the notification of the folder's removal", e.signal)
}

// TestPolling: without a watch the same calls work, by looking.
func TestPolling(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	a, b := testStore(t, dir), testStore(t, dir)
	g := mustTry(t, a, "n", time.Hour)
	st, err := b.session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	st.hub.close() // never to start again
	busy := mustNotTry(t, b, "n")
	done := make(chan error)
	go func() { done <- b.Wait(t.Context(), ask("n", time.Minute), busy) }()
	testutil.Eventually(t, "the waiter has polled once", b.WatchesHolder)
	if _, err := a.Release(t.Context(), g.Hold); err != nil {
		t.Fatal(err)
	}
	if err := testutil.Receive(t, "the result of Wait", done); err != nil {
		t.Error(err)
	}
}

// TestSignals: whatever frees a name wakes who waits for it in another client.
func TestSignals(t *testing.T) {
	for name, free := range map[string]func(t *testing.T, s *Store, h driver.Hold) error{
		"release": func(t *testing.T, s *Store, h driver.Hold) error {
			_, err := s.Release(t.Context(), h)
			return err
		},
		"rest": func(t *testing.T, s *Store, h driver.Hold) error {
			h.Rest = time.Hour
			_, err := s.Release(t.Context(), h)
			return err
		},
		"break": func(t *testing.T, s *Store, h driver.Hold) error {
			return s.Break(t.Context(), h.Name, h.Owner, h.Token, true)
		},
		"break of a rest": func(t *testing.T, s *Store, h driver.Hold) error {
			change(t, s, "UPDATE holds SET state = 3, client = NULL")
			return s.Break(t.Context(), h.Name, h.Owner, h.Token, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "locks")
			a, b := testStore(t, dir), testStore(t, dir)
			b.NeverLook()
			g := mustTry(t, a, "n", time.Hour)
			busy := mustNotTry(t, b, "n")
			done := make(chan error)
			go func() { done <- b.Wait(t.Context(), ask("n", time.Minute), busy) }()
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

// TestLateUnlock: on a busy machine much may happen between the signal that a client
// has died and the end of its lock.
func TestLateUnlock(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	a, b := testStore(t, dir), testStore(t, dir)
	b.NeverLook()
	mustTry(t, a, "n", time.Hour)
	busy := mustNotTry(t, b, "n")
	done := make(chan error)
	go func() { done <- b.Wait(t.Context(), ask("n", time.Minute), busy) }()
	holder := a.current.Load().live
	testutil.Eventually(t, "the waiter watches the holder", b.WatchesHolder)
	a.place.touch(liveFile(holder.id))
	select {
	case err := <-done:
		t.Fatalf("the waiter took a locked file for that of a dead client: %v", err)
	case <-time.After(300 * time.Millisecond): // the kernel is late
	}
	if err := unix.Flock(int(holder.file.Fd()), unix.LOCK_UN); err != nil {
		t.Fatal(err)
	}
	if err := testutil.Receive(t, "the result of Wait", done); err != nil {
		t.Error(err)
	}
}

// TestBreakIsPushed: the holder hears of a forced release before it renews, also for
// the first time.
func TestBreakIsPushed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ now, renewed bool }{
		"revoke": {false, true}, "now": {true, true}, "revoke before a renewal": {false, false}, "now before a renewal": {true, false},
	} {
		t.Run(name, func(t *testing.T) {
			if !canWatch {
				t.Skip("not applicable: this system has no inotify: holders learn by their renewals")
			}
			dir := filepath.Join(t.TempDir(), "locks")
			told := make(chan driver.Event, 10)
			a, b := testStore(t, dir), testStore(t, dir)
			a.Attach(driver.ClientInfo{ID: "a"}, func(e driver.Event) { told <- e })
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
			if e := testutil.Receive(t, "the revocation event", told); e != want {
				t.Errorf("it was told %+v, want %+v", e, want)
			}
		})
	}
}

// TestLivenessRace makes clients while others take any unlocked file for that of
// a dead one.
func TestLivenessRace(t *testing.T) {
	p := private(t)
	ctx, cancel := context.WithCancel(t.Context())
	var reapers sync.WaitGroup
	for range 4 {
		reapers.Go(func() {
			for ctx.Err() == nil {
				ids, _ := p.ids()
				for _, id := range ids {
					if c := p.dead(id); c != nil {
						c.remove()
					}
				}
			}
		})
	}
	var alive []*liveness
	for range testutil.Rounds(t, 50, 500) {
		l, err := p.live()
		if err != nil {
			t.Fatal(err)
		}
		if alive = append(alive, l); len(alive) > 20 {
			alive[0].discard()
			alive = alive[1:]
		}
		for _, l := range alive {
			if !inPlace(l.file) || p.isDead(l.id) {
				t.Fatal("a living client was buried")
			}
		}
	}
	cancel()
	reapers.Wait()
	for _, l := range alive {
		l.discard()
	}
}

func testStore(t *testing.T, dir string) *Store {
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
