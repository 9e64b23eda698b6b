//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
)

// shareRequest returns a request for lock "n".
func shareRequest(kind driver.Kind, ttl time.Duration) driver.Request {
	r := newRequest("n", ttl)
	r.Kind, r.Fair = kind, true
	return r
}

func mustShare(t testing.TB, s *Store, kind driver.Kind, ttl time.Duration) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), shareRequest(kind, ttl))
	if err != nil {
		t.Fatalf("Try: %v", err)
	}
	return g.Hold
}

// enqueueAs queues a new client of the directory of s for lock "n".
func enqueueAs(t *testing.T, s *Store, kind driver.Kind) *queued {
	t.Helper()
	return enqueueRequest(t, quietStore(t, s.dir), shareRequest(kind, time.Hour))
}

// newReaders returns clients that hold lock "n" for one hour, two hours and so on.
func newReaders(t *testing.T, n int) (ss []*Store, hs []driver.Hold) {
	dir := privateDir(t)
	for i := range n {
		ss = append(ss, quietStore(t, dir))
		hs = append(hs, mustShare(t, ss[i], driver.Read, time.Duration(i+1)*time.Hour))
	}
	return ss, hs
}

func clientID(s *Store) string { return s.current.Load().liveness.ID }

// wantCover checks the row that a request for a mutex sees: it is a mutex of holder that lasts for
// about the given number of hours.
func wantCover(t *testing.T, s, holder *Store, hours time.Duration) {
	t.Helper()
	wantRows(t, s, "holds", 1)
	wantRows(t, s, fmt.Sprintf("holds WHERE kind = 1 AND client = '%s'", clientID(holder)), 1)
	if left := mustBeBusy(t, s, "n").Left; left.Round(time.Hour) != hours*time.Hour {
		t.Errorf("the cover has %v left, want %d hours", left, hours)
	}
}

func renewHold(t testing.TB, s *Store, h driver.Hold) (err error) {
	s.Renew(t.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}

func wantHolders(t *testing.T, s *Store, want int) {
	t.Helper()
	if hs, err := s.Inspect(t.Context(), ""); err != nil || len(hs) != want {
		t.Errorf("Inspect = %+v, %v; want %d holders", hs, err, want)
	}
}

func TestCoverFollowsLastReader(t *testing.T) {
	ss, hs := newReaders(t, 3)
	s := ss[0]
	wantCover(t, s, ss[2], 3)
	hs[0].TTL = 4 * time.Hour
	if err := renewHold(t, s, hs[0]); err != nil {
		t.Fatal(err)
	}
	wantCover(t, s, s, 4)
	mustRelease(t, s, hs[0])
	wantCover(t, s, ss[2], 3)
	execSQL(t, s, fmt.Sprintf("DELETE FROM clients WHERE id = '%s'", clientID(ss[2]))) // as v0.1.0 does
	wantCover(t, s, ss[1], 2)
	mustRelease(t, ss[1], hs[1])
	wantRows(t, s, "holds", 0)
	wantRows(t, s, "shares", 0)
}

func TestWriterWaitsForLiveReadersOnly(t *testing.T) {
	ss, _ := newReaders(t, 3)
	crash(t, ss[2])
	crash(t, ss[0])
	w := enqueueAs(t, ss[1], driver.Write)
	wantHolders(t, w.s, 1)
	await := w.watch()
	testutil.Eventually(t, "the writer watches the reader", w.s.WatchesHolder)
	crash(t, ss[1])
	await()
	w.mustClaim()
}

func TestWriterWatchesRemainingReader(t *testing.T) {
	ss, hs := newReaders(t, 2)
	w := enqueueAs(t, ss[0], driver.Write)
	await := w.watch()
	testutil.Eventually(t, "the writer watches a reader", w.s.WatchesHolder)
	crash(t, ss[0])
	mustRelease(t, ss[1], hs[1])
	await()
	w.mustClaim()
}

func TestReadersPassDeadWriter(t *testing.T) {
	if !filewatch.Supported {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	for _, first := range []driver.Kind{driver.Read, driver.Write} {
		t.Run(first.String(), func(t *testing.T) {
			s := quietStore(t, privateDir(t))
			h := mustShare(t, s, first, time.Hour)
			w, r := enqueueAs(t, s, driver.Write), enqueueAs(t, s, driver.Read)
			await := r.watch()
			if err := s.Downgrade(t.Context(), h); err != nil {
				t.Fatal(err)
			}
			testutil.Eventually(t, "the reader watches the writer", r.s.WatchesHolder)
			crash(t, w.s)
			await()
			r.mustClaim()
		})
	}
}

func TestReleaseOffersToAllFrontReaders(t *testing.T) {
	s := quietStore(t, privateDir(t))
	h := mustShare(t, s, driver.Write, time.Hour)
	const readers = 2*frontSize + 1
	first := enqueueAs(t, s, driver.Read)
	for range readers - 1 {
		enqueueRequest(t, first.s, shareRequest(driver.Read, time.Hour))
	}
	w := enqueueAs(t, s, driver.Write)
	enqueueAs(t, s, driver.Read)
	execSQL(t, s, "UPDATE meta SET value = 8e15 WHERE key = 'floor'") // ahead of the clock
	s.timing.claim = time.Second
	mustRelease(t, s, h)
	wantRows(t, s, "shares WHERE life = 1.8e9", readers) // more readers get more time
	wantRows(t, s, "(SELECT DISTINCT token FROM shares)", readers)
	wantRows(t, s, "tickets", 2)

	// Readers that do not claim their offers lose them.
	execSQL(t, s, "UPDATE shares SET expires = 0; UPDATE holds SET expires = 0")
	w.mustClaim()
	wantRows(t, s, "shares", 1)
}

func TestClosedReaderKeepsItsShare(t *testing.T) {
	ss, hs := newReaders(t, 2)
	s := ss[0]
	if err := ss[1].Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantCover(t, s, s, 2)
	s.current.Load().sweep(t.Context())
	wantRows(t, s, "clients", 2)
	execSQL(t, s, "DELETE FROM clients WHERE id NOT IN (SELECT client FROM holds)") // the sweep of v0.1.0
	mustRelease(t, s, hs[0])
	mustBeBusy(t, s, "n")
	if err := s.Break(t.Context(), "n", hs[1].Owner, hs[1].Token, true); err != nil {
		t.Fatal(err)
	}
	wantRows(t, s, "holds", 0)
}

func TestReaderThatClosesOnABusyDatabaseKeepsItsShare(t *testing.T) {
	t.Parallel()
	ss, hs := newReaders(t, 3)
	s := ss[0]
	mustRelease(t, ss[2], hs[2])
	if err := s.WhileWriting(func() {
		var wg sync.WaitGroup
		for _, other := range ss[1:] {
			other.timing.cleanup = time.Millisecond // It must run out here.
			wg.Go(func() { _ = other.Close(t.Context()) })
		}
		wg.Wait()
	}); err != nil {
		t.Fatal(err)
	}
	s.current.Load().sweep(t.Context())
	wantRows(t, s, "clients", 2)
	mustRelease(t, s, hs[0])
	mustBeBusy(t, s, "n")
}

func TestSharesEndWithTheirCover(t *testing.T) {
	ss, hs := newReaders(t, 2)
	s := ss[0]
	execSQL(t, s, "DELETE FROM holds") // as v0.1.0 does
	wantHolders(t, s, 0)
	h := mustShare(t, s, driver.Read, time.Hour)
	if err := renewHold(t, s, hs[0]); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew under a later cover = %v, want ErrGone", err)
	}
	execSQL(t, s, "DELETE FROM holds")
	if err := renewHold(t, s, h); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew without a cover = %v, want ErrGone", err)
	}
	s.current.Load().sweep(t.Context())
	wantRows(t, s, "shares", 0)
}

func TestExpiredSharesDoNotAccumulate(t *testing.T) {
	ss, hs := newReaders(t, 3)
	execSQL(t, ss[0], fmt.Sprint("UPDATE shares SET expires = 0 WHERE token < ", hs[2].Token))
	mustShare(t, ss[0], driver.Read, time.Hour)
	wantRows(t, ss[0], "shares", 2)
}

// A container may have its own boot ID, and its instants may mean nothing here.
func TestReaderFromOtherBoot(t *testing.T) {
	ss, _ := newReaders(t, 2)
	s := quietStore(t, ss[0].dir)
	execSQL(t, s, "UPDATE shares SET boot = 'another', expires = 1; UPDATE holds SET boot = 'another', expires = 1")
	h := mustShare(t, s, driver.Read, time.Minute)
	mustRelease(t, s, mustShare(t, s, driver.Read, time.Minute))
	mustRelease(t, s, h)
	wantHolders(t, s, 2)
	if left := mustBeBusy(t, s, "n").Left; left.Round(time.Hour) != 2*time.Hour {
		t.Errorf("the cover has %v left, want the longest TTL", left)
	}
	crash(t, ss[0])
	crash(t, ss[1])
	mustTry(t, s, "n", time.Minute)
}

func TestRevokedReaderCannotRejoin(t *testing.T) {
	s := quietStore(t, privateDir(t))
	r := shareRequest(driver.Read, time.Hour)
	r.Queue = true
	g, err := s.Try(t.Context(), r)
	if err == nil {
		err = s.Break(t.Context(), "n", r.Owner, g.Last, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Try(t.Context(), r); !errors.As(err, new(*driver.Busy)) {
		t.Errorf("a duplicate Try = %v, want Busy", err)
	}
	mustShare(t, s, driver.Read, time.Hour)
	if err := renewHold(t, s, g.Hold); !errors.Is(err, driver.ErrRevoked) {
		t.Errorf("Renew = %v, want ErrRevoked", err)
	}
}

// No release notifies an owner without a ticket.
func TestRevokedReaderPollsForItsTurn(t *testing.T) {
	s := quietStore(t, privateDir(t))
	r := shareRequest(driver.Read, time.Hour)
	r.Queue = true
	g, err := s.Try(t.Context(), r)
	if err == nil {
		err = s.Break(t.Context(), "n", r.Owner, g.Last, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok || b.Position != 0 {
		t.Fatalf("Try = %#v, want Busy without a ticket", err)
	}
	woken := make(chan struct{})
	defer s.Watch(r, b, func() { close(woken) })()
	odb := s.current.Load()
	odb.waits.mu.Lock()
	checked := len(odb.waits.byKey)
	odb.waits.mu.Unlock()
	if checked > 0 { // A check would find no ticket, and wake the waiter again and again.
		t.Error("the waiter is checked as if it had a ticket")
	}
	testutil.Receive(t, "the wake-up", woken)
}

// Inspection must not add the tables, because the user may not be allowed to write.
func TestDatabaseWithoutShares(t *testing.T) {
	for name, drop := range map[string]string{
		"with tickets":    "ALTER TABLE tickets DROP COLUMN since",
		"without tickets": "DROP TABLE tickets",
	} {
		t.Run(name, func(t *testing.T) {
			old := quietStore(t, privateDir(t))
			mustTry(t, old, "n", time.Hour)
			execSQL(t, old, dropSemaphores+"DROP TRIGGER clients_delete; DROP TRIGGER cover_revoke; DROP TABLE shares;"+drop)
			s := quietStore(t, old.dir)
			wantHolders(t, s, 1)
			if ts, err := s.Tickets(t.Context(), "n"); err != nil || len(ts) > 0 {
				t.Errorf("Tickets = %+v, %v; want none", ts, err)
			}
			wantRows(t, old, "sqlite_schema WHERE name = 'shares'", 0)

			live, dead := enqueueAs(t, s, driver.Read), enqueueAs(t, s, driver.Write)
			crash(t, dead.s)
			if ts, err := s.Tickets(t.Context(), "n"); err != nil || len(ts) != 1 || ts[0].Since.IsZero() {
				t.Errorf("Tickets = %+v, %v; want the live one, with its time of arrival", ts, err)
			}
			crash(t, old)
			live.mustClaim()
		})
	}
}

func threeClients(t *testing.T, s *Store) (clients []*holdfast.Client) {
	for range 3 {
		c, err := New(&Options{Dir: s.dir.Path, Client: holdfast.Options{Timeout: testutil.Timeout}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close(context.Background()) })
		clients = append(clients, c)
	}
	return clients
}

func TestReadersAndWriters(t *testing.T) {
	t.Parallel()
	s := testStore(t, privateDir(t).Path)
	c := storetest.Contention{Names: []string{"n"}, Rounds: testutil.Rounds(t, 12, 375)}
	c.ReadersAndWriters(t, threeClients(t, s)...)
	testutil.Eventually(t, "no rows are left", func() bool {
		return queryInt(t, s, `SELECT count(*) FROM (SELECT name FROM holds UNION SELECT name FROM shares
			UNION SELECT name FROM tickets UNION SELECT name FROM waiters)`) == 0
	})
}

// BenchmarkReader acquires, renews and releases a read hold beside other readers.
func BenchmarkReader(b *testing.B) {
	for _, n := range []int{0, 100, 1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := testStore(b, privateDir(b).Path)
			for range n {
				mustShare(b, s, driver.Read, time.Hour)
			}
			for b.Loop() {
				h := mustShare(b, s, driver.Read, time.Hour)
				if err := renewHold(b, s, h); err != nil {
					b.Fatal(err)
				}
				mustRelease(b, s, h)
			}
		})
	}
}
