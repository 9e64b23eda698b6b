//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func newRequest(name string, ttl time.Duration) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: fmt.Sprint("test:", rand.Int64()), TTL: ttl}
}

func mustTry(t testing.TB, s *Store, name string, ttl time.Duration) driver.Grant {
	t.Helper()
	g, err := s.Try(t.Context(), newRequest(name, ttl))
	if err != nil {
		t.Fatalf("Try: %v", err)
	}
	return g
}

func mustBeBusy(t testing.TB, s *Store, name string) *driver.Busy {
	t.Helper()
	_, err := s.Try(t.Context(), newRequest(name, time.Minute))
	var b *driver.Busy
	if !errors.As(err, &b) {
		t.Fatalf("Try of a held name: %v", err)
	}
	return b
}

func mustRelease(t testing.TB, s *Store, h driver.Hold) {
	t.Helper()
	if r, err := s.Release(t.Context(), h); err != nil || !r.Freed {
		t.Fatalf("Release: %+v, %v", r, err)
	}
}

// queryInt runs a single-value query on the store's own connection.
func queryInt(t testing.TB, s *Store, query string) (n int64) {
	t.Helper()
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	err = odb.db.Read(t.Context(), func(*database.Queries) error {
		return database.TestHooks{DB: odb.db}.Conn().QueryRowContext(t.Context(), query).Scan(&n)
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func execSQL(t testing.TB, s *Store, script string) {
	t.Helper()
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	err = odb.db.Write(t.Context(), func(*database.Queries) error {
		_, err := database.TestHooks{DB: odb.db}.Conn().ExecContext(t.Context(), script)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Closed clients, released holds and finished waits leave no rows.
func TestNoRowsLeak(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	s := testStore(t, dir)
	s.AwaitCleanup()
	for range 5 {
		other := testStore(t, dir)
		other.AwaitCleanup()
		g := mustTry(t, other, "n", time.Hour)
		q := enqueue(t, s, "n")
		done := make(chan error)
		go func() { done <- s.Wait(t.Context(), q.r, q.busy) }()
		mustRelease(t, other, g.Hold)
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		mustRelease(t, s, q.mustClaim())
		if err := other.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	g := mustTry(t, s, "n", time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := s.Wait(ctx, newRequest("n", time.Hour), mustBeBusy(t, s, "n")); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Wait = %v", err)
	}
	if n := queryInt(t, s, "SELECT count(*) FROM waiters"); n != 0 {
		t.Errorf("%d waiter rows remain after Wait returned", n)
	}
	mustRelease(t, s, g.Hold)
	for table, want := range map[string]int64{"clients": 1, "holds": 0, "waiters": 0, "breaks": 0, "names": 0} {
		if n := queryInt(t, s, "SELECT count(*) FROM "+table); n != want {
			t.Errorf("%d rows are left in %s, want %d", n, table, want)
		}
	}
	m, err := filepath.Glob(filepath.Join(dir, "client-*"))
	if err != nil || len(m) != 1 {
		t.Errorf("liveness files %q are left, want one", m)
	}
}

// Simulates another process that is stopped in the middle of a write.
func TestDatabaseLocked(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	s, other := testStore(t, dir), testStore(t, dir)
	mustTry(t, s, "m", time.Minute)
	odb, err := other.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	inside, resume, done := make(chan struct{}), make(chan struct{}), make(chan error)
	go func() {
		done <- odb.db.Write(t.Context(), func(*database.Queries) error {
			close(inside)
			<-resume
			return nil
		})
	}()
	<-inside
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.Try(ctx, newRequest("n", time.Minute)); !errors.Is(err, driver.ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Try = %v, want %v and DeadlineExceeded", err, driver.ErrUnavailable)
	} else if strings.Contains(err.Error(), context.DeadlineExceeded.Error()) {
		t.Errorf("Try = %v, want a message without the context's error", err)
	}
	tried := make(chan error)
	go func() {
		_, err := s.Try(t.Context(), newRequest("n", time.Minute))
		tried <- err
	}()
	if err := s.Close(t.Context()); err != nil {
		t.Errorf("Close = %v", err)
	}
	if err := <-tried; !errors.Is(err, driver.ErrClosed) {
		t.Errorf("Try = %v, want %v", err, driver.ErrClosed)
	}
	close(resume)
	if err := <-done; err != nil {
		t.Error(err)
	}
	mustTry(t, other, "n", time.Minute)
}

// A call on a discarded database fails instead of blocking.
func TestDiscardedDatabaseDoesNotBlock(t *testing.T) {
	s := testStore(t, filepath.Join(t.TempDir(), "locks"))
	old, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s.discardDB(t.Context(), old)
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	if err := old.db.Write(ctx, func(*database.Queries) error { return nil }); !errors.Is(err, database.ErrReplaced) {
		t.Errorf("a write in a closed database = %v, want %v", err, database.ErrReplaced)
	}
	mustTry(t, s, "n", time.Minute)
}

func TestRenewWhileDatabaseCannotBeOpened(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	s := testStore(t, dir)
	g := mustTry(t, s, "n", time.Minute)
	if err := os.Remove(s.dir.DatabasePath() + "-shm"); err != nil { // s keeps the old index open
		t.Fatal(err)
	}
	if err := testStore(t, dir).renew(t.Context(), []driver.Hold{g.Hold})[0].err; !errors.Is(err, driver.ErrUnavailable) {
		t.Errorf("Renew = %v, want %v", err, driver.ErrUnavailable)
	}
}

// A database that cannot grow refuses new locks temporarily and still releases.
func TestDatabaseFull(t *testing.T) {
	s := testStore(t, filepath.Join(t.TempDir(), "locks"))
	g := mustTry(t, s, "n", time.Hour)
	execSQL(t, s, "PRAGMA max_page_count = 1") // SQLite raises this to the current size
	var err error
	for i := 0; i < 100 && err == nil; i++ {
		_, err = s.Try(t.Context(), newRequest(fmt.Sprintf("%01000d", i), time.Hour))
	}
	if !errors.Is(err, driver.ErrRefused) || !errors.Is(err, driver.ErrTemporary) {
		t.Errorf("Try = %v, want ErrRefused and ErrTemporary", err)
	}
	mustRelease(t, s, g.Hold)
}

func TestTokenLimit(t *testing.T) {
	s := testStore(t, filepath.Join(t.TempDir(), "locks"))
	mustRelease(t, s, mustTry(t, s, "n", time.Minute).Hold)
	execSQL(t, s, fmt.Sprint("UPDATE meta SET value = ", int64(maxToken), " WHERE key = 'floor'"))
	if _, err := s.Try(t.Context(), newRequest("n", time.Minute)); !errors.Is(err, driver.ErrCorrupt) {
		t.Errorf("Try beyond the last token = %v, want %v", err, driver.ErrCorrupt)
	}
	if n := queryInt(t, s, "SELECT count(*) FROM holds"); n != 0 {
		t.Error("the failed Try created a hold")
	}
}

// The largest TTL must not overflow.
func TestLongestTTL(t *testing.T) {
	s := testStore(t, filepath.Join(t.TempDir(), "locks"))
	g := mustTry(t, s, "n", 1<<63-1)
	if b := mustBeBusy(t, s, "n"); b.Left < time.Hour || g.Validity.TTL < time.Hour {
		t.Errorf("a hold with the largest TTL has %v left", b.Left)
	}
	mustRelease(t, s, g.Hold)
}

// A live client's hold from another boot expires once it has been seen unchanged
// for its TTL. A renewal restarts that period.
func TestOtherBootExpiry(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	holder, s := testStore(t, dir), testStore(t, dir)
	advance := func(d time.Duration) {
		seen := s.otherBoot.seen["n"]
		seen.since = seen.since.Add(-d)
		s.otherBoot.seen["n"] = seen
	}
	mustTry(t, holder, "n", time.Hour)
	execSQL(t, holder, "UPDATE holds SET boot = 'another', expires = 1")
	mustBeBusy(t, s, "n")
	advance(50 * time.Minute)
	mustBeBusy(t, s, "n")
	execSQL(t, holder, "UPDATE holds SET expires = 2")
	mustBeBusy(t, s, "n")
	advance(50 * time.Minute)
	mustBeBusy(t, s, "n")
	advance(10 * time.Minute)
	mustTry(t, s, "n", time.Minute)
}

func TestSweep(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "locks")
	s := testStore(t, dir)
	// The rows and the file of a client that died long ago.
	execSQL(t, s, `INSERT INTO clients VALUES ('dead', '', '', 0, '', '', 0);
		INSERT INTO holds VALUES ('n', 'dead:1', 1, 1, 1, 'dead', 'another', 0, 0, 0);
		INSERT INTO waiters VALUES ('m', 'dead:2', 'dead');
		-- A tombstone from before a reboot.
		INSERT INTO holds VALUES ('r', 'gone:1', 1, 3, 1, NULL, 'another', 0, 0, 1)`)
	f, err := statedir.Dir{Path: dir}.Create("client-dead")
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	// The rows of a client that closed without releasing.
	closed := testStore(t, dir)
	mustTry(t, closed, "c", time.Hour)
	if err := closed.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	execSQL(t, s, "UPDATE holds SET expires = 0 WHERE name = 'c'")
	count := "SELECT (SELECT count(*) FROM holds) + (SELECT count(*) FROM waiters) + (SELECT count(*) FROM clients) - 1"
	again := testStore(t, dir)
	if err := again.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := queryInt(t, s, count); n != 7 {
		t.Fatalf("%d rows remain before the next sweep is due, want 7", n)
	}
	execSQL(t, s, "UPDATE meta SET value = value - 3601 WHERE key = 'swept'")
	if err := errors.Join(again.Close(t.Context()), testStore(t, dir).Ping(t.Context())); err != nil {
		t.Fatal(err)
	}
	if n := queryInt(t, s, count); n != 1 {
		t.Errorf("%d rows are left, want the new client's only", n)
	}
}

// The store handles many clients, and more holds than fit in one renewal batch.
func TestCapacity(t *testing.T) {
	clients, names := 3, 2*renewBatchSize+1
	if testutil.Soak {
		clients, names = 200, 10_000
	}
	dir := filepath.Join(t.TempDir(), "locks")
	for i := range clients {
		mustTry(t, testStore(t, dir), fmt.Sprint("client", i), time.Hour)
	}
	s := testStore(t, dir)
	first := mustTry(t, s, "first", time.Hour)
	execSQL(t, s, fmt.Sprintf(`
		WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO holds SELECT 'name' || i, owner, kind, state, token, client, boot, since, expires, life
		FROM n, (SELECT * FROM holds WHERE name = 'first')`, names))
	all, err := s.Inspect(t.Context(), "")
	if err != nil || len(all) != clients+1+names {
		t.Fatalf("Inspect shows %d holds, %v; want %d", len(all), err, clients+1+names)
	}
	hs := make([]driver.Hold, names)
	for i := range hs {
		hs[i] = first.Hold
		hs[i].Name = fmt.Sprint("name", i+1)
	}
	renewed := map[int]bool{}
	s.Renew(t.Context(), hs, func(i int, v driver.Validity, err error) {
		if err != nil || v.TTL < time.Hour || renewed[i] {
			t.Fatalf("hold %d: %v, %v, renewed before: %v", i, v, err, renewed[i])
		}
		renewed[i] = true
	})
	if len(renewed) != names {
		t.Errorf("%d of %d holds were renewed", len(renewed), names)
	}
	mustRelease(t, s, hs[names-1])
	mustBeBusy(t, s, hs[0].Name)
}

func BenchmarkTryRelease(b *testing.B) {
	s, err := NewStore(&Options{Dir: filepath.Join(b.TempDir(), "locks")})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close(b.Context())
	for b.Loop() {
		g := mustTry(b, s, "n", time.Minute)
		mustRelease(b, s, g.Hold)
	}
}

// BenchmarkOpen is what a short-lived command pays.
func BenchmarkOpen(b *testing.B) {
	dir := filepath.Join(b.TempDir(), "locks")
	for b.Loop() {
		s, err := NewStore(&Options{Dir: dir})
		if err != nil {
			b.Fatal(err)
		}
		mustRelease(b, s, mustTry(b, s, "n", time.Minute).Hold)
		if err := s.Close(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
