//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
)

// dropSemaphores undoes schema_permits.sql.
const dropSemaphores = `DROP TRIGGER permits_delete; DROP TABLE semaphores; DROP INDEX shares_holders;
	ALTER TABLE shares DROP COLUMN permits;
	ALTER TABLE tickets DROP COLUMN permits; ALTER TABLE tickets DROP COLUMN capacity;`

// permitRequest returns a request for semaphore "n".
func permitRequest(permits, capacity int, ttl time.Duration) driver.Request {
	r := shareRequest(driver.Permit, ttl)
	r.Permits, r.Capacity = permits, capacity
	return r
}

func mustPermit(t testing.TB, s *Store, permits, capacity int, ttl time.Duration) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), permitRequest(permits, capacity, ttl))
	if err != nil {
		t.Fatalf("Try: %v", err)
	}
	return g.Hold
}

// enqueuePermits queues a new client of the directory of s for semaphore "n".
func enqueuePermits(t *testing.T, s *Store, permits, capacity int) *queued {
	t.Helper()
	return enqueueRequest(t, quietStore(t, s.dir), permitRequest(permits, capacity, time.Hour))
}

// newHolders returns n clients that each hold one permit of semaphore "n", for one hour, two
// hours and so on.
func newHolders(t *testing.T, n, capacity int) (ss []*Store, hs []driver.Hold) {
	dir := privateDir(t)
	for i := range n {
		ss = append(ss, quietStore(t, dir))
		hs = append(hs, mustPermit(t, ss[i], 1, capacity, time.Duration(i+1)*time.Hour))
	}
	return ss, hs
}

// wantUsed checks the stored sum of permits and the rows that it counts.
func wantUsed(t *testing.T, s *Store, want int64) {
	t.Helper()
	for _, query := range []string{"SELECT total(used) FROM semaphores", "SELECT total(permits) FROM shares"} {
		if n := queryInt(t, s, "SELECT CAST(("+query+") AS INTEGER)"); n != want {
			t.Errorf("%s = %d, want %d", query, n, want)
		}
	}
}

func TestCoverOutlastsPermits(t *testing.T) {
	t.Parallel()
	ss, hs := newHolders(t, 3, 3)
	s := ss[0]
	wantHolder := func(i int) {
		t.Helper()
		wantRows(t, s, "holds", 1)
		wantRows(t, s, fmt.Sprintf(`holds WHERE kind = 1 AND owner = 'writer' AND client = '%s' AND token = %d
			AND expires = (SELECT max(expires) FROM shares)`, clientID(ss[i]), hs[2].Token), 1)
	}
	wantHolder(2)
	hs[0].TTL = 4 * time.Hour
	if err := renewHold(t, s, hs[0]); err != nil {
		t.Fatal(err)
	}
	wantHolder(0)
	mustRelease(t, s, hs[0])
	wantHolder(2)
	execSQL(t, s, fmt.Sprintf("DELETE FROM clients WHERE id = '%s'", clientID(ss[2]))) // as v0.1.0 does
	wantHolder(1)
	wantUsed(t, s, 1)
	mustRelease(t, ss[1], hs[1])
	for _, table := range []string{"holds", "shares", "semaphores"} {
		wantRows(t, s, table, 0)
	}
}

func TestPermitsEndWithTheirCover(t *testing.T) {
	t.Parallel()
	ss, hs := newHolders(t, 2, 2)
	s := ss[0]
	execSQL(t, s, "DELETE FROM holds") // as v0.1.0 does
	mustRelease(t, s, mustTry(t, s, "n", time.Hour).Hold)
	mustPermit(t, s, 5, 5, time.Hour)
	wantUsed(t, s, 5)
	if err := renewHold(t, s, hs[0]); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew under a later cover = %v, want ErrGone", err)
	}
	execSQL(t, s, "DELETE FROM holds")
	s.current.Load().sweep(t.Context())
	wantRows(t, s, "semaphores", 0)
}

func TestTryTakesPermitsOfDeadHolders(t *testing.T) {
	t.Parallel()
	ss, _ := newHolders(t, 3, 3)
	crash(t, ss[0])
	crash(t, ss[1])
	mustPermit(t, ss[2], 2, 3, time.Hour)
	wantUsed(t, ss[2], 3)
	if ids := liveness.Clients(ss[2].dir); len(ids) != 1 {
		t.Errorf("liveness files = %q; want only the live client's", ids)
	}
}

func TestDeadClientsCauseNoMismatch(t *testing.T) {
	t.Parallel()
	ss, _ := newHolders(t, 2, 2)
	waiter := enqueuePermits(t, ss[0], 1, 2)
	crash(t, ss[1])
	s := quietStore(t, ss[0].dir)
	for _, live := range []*Store{ss[0], waiter.s} {
		if _, err := s.Try(t.Context(), permitRequest(1, 3, time.Hour)); !errors.As(err, new(*driver.LimitError)) {
			t.Errorf("Try with another limit = %v, want a LimitError", err)
		}
		if _, err := s.Try(t.Context(), newRequest("n", time.Hour)); !errors.As(err, new(*driver.KindError)) {
			t.Errorf("Try of a mutex = %v, want a KindError", err)
		}
		crash(t, live)
	}
	mustPermit(t, s, 3, 3, time.Hour)
	crash(t, s)
	mutex := quietStore(t, s.dir)
	mustTry(t, mutex, "n", time.Hour)
	crash(t, mutex)
	mustPermit(t, quietStore(t, s.dir), 1, 1, time.Hour)
}

func TestWaiterWatchesEveryHolder(t *testing.T) {
	t.Parallel()
	ss, hs := newHolders(t, 3, 3)
	var qs []*queued
	for range watchPositions + 1 {
		qs = append(qs, enqueuePermits(t, ss[0], 1, 3))
	}
	last := qs[watchPositions]
	await := last.watch()
	for i, q := range qs[:watchPositions] {
		mustRelease(t, ss[i], hs[i])
		q.r.TTL = time.Duration(i+1) * time.Hour
		q.mustClaim()
	}
	testutil.Eventually(t, "the waiter watches the holders", last.s.WatchesHolder)
	crash(t, qs[1].s) // its permit expires neither first nor last
	await()
	last.mustClaim()
}

func TestPermitsPassDeadWaiter(t *testing.T) {
	t.Parallel()
	if !filewatch.Supported {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	ss, hs := newHolders(t, 2, 2)
	large := enqueuePermits(t, ss[0], 2, 2)
	for range watchPositions {
		enqueueRequest(t, large.s, permitRequest(2, 2, time.Hour))
	}
	small := enqueuePermits(t, ss[0], 1, 2)
	await := small.watch()
	mustRelease(t, ss[0], hs[0])
	testutil.Eventually(t, "the waiter watches the first ticket", small.s.WatchesHolder)
	crash(t, large.s)
	await()
	small.mustClaim()
}

func TestReleaseOffersOnlyPermitsThatFit(t *testing.T) {
	t.Parallel()
	const fit = 2*frontSize + 1
	s := quietStore(t, privateDir(t))
	mustPermit(t, s, 1, 2*fit+2, time.Hour)
	h := mustPermit(t, s, 2*fit+1, 2*fit+2, time.Hour)
	other := quietStore(t, s.dir)
	var qs []*queued
	for range fit + 2 {
		qs = append(qs, enqueueRequest(t, other, permitRequest(2, 2*fit+2, time.Hour)))
	}
	enqueuePermits(t, s, 1, 2*fit+2) // would fit, but not before its turn
	s.timing.claim = 10 * time.Second
	mustRelease(t, s, h)
	wantRows(t, s, "shares WHERE life = 18e9", fit) // a group gets more time
	wantRows(t, s, "tickets", 3)
	wantUsed(t, s, 2*fit+1)

	// Waiters that do not claim their offers lose them.
	execSQL(t, s, "UPDATE shares SET expires = 0 WHERE permits = 2")
	qs[fit].mustClaim()
	wantUsed(t, s, 6)
}

// A container may have its own boot ID.
func TestPermitOfferFromOtherBoot(t *testing.T) {
	t.Parallel()
	ss, hs := newHolders(t, 2, 2)
	q := enqueuePermits(t, ss[0], 1, 2)
	mustRelease(t, ss[0], hs[0])
	execSQL(t, ss[0], "UPDATE shares SET boot = 'another', expires = 1; UPDATE holds SET boot = 'another', expires = 1")
	q.mustClaim()
	wantUsed(t, q.s, 2)
}

func TestRevokedPermitsCannotRejoin(t *testing.T) {
	t.Parallel()
	s := quietStore(t, privateDir(t))
	r := permitRequest(1, 2, time.Hour)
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
	if err := renewHold(t, s, g.Hold); !errors.Is(err, driver.ErrRevoked) {
		t.Errorf("Renew = %v, want ErrRevoked", err)
	}
}

func TestDatabaseWithoutSemaphores(t *testing.T) {
	t.Parallel()
	ss, hs := newReaders(t, 1)
	old := ss[0]
	writer := enqueueAs(t, old, driver.Write)
	execSQL(t, old, dropSemaphores)
	s := quietStore(t, old.dir)
	wantHolders(t, s, 1)
	if ts, err := s.Tickets(t.Context(), "n"); err != nil || len(ts) != 1 {
		t.Errorf("Tickets = %+v, %v; want the writer", ts, err)
	}
	wantRows(t, old, "sqlite_schema WHERE name = 'semaphores'", 0) // inspection does not write

	mustBeBusy(t, s, "n")
	mustRelease(t, old, hs[0])
	mustRelease(t, writer.s, writer.mustClaim())
	mustPermit(t, s, 2, 3, time.Hour)
	wantUsed(t, s, 2)
}

func TestSemaphoreKeepsItsLimit(t *testing.T) {
	t.Parallel()
	s := testStore(t, privateDir(t).Path)
	c := storetest.Contention{Names: []string{"n"}, Rounds: testutil.Rounds(t, 5, 375), Work: 4 * time.Millisecond}
	c.PermitHolders(t, 4, 0, threeClients(t, s)...)
	testutil.Eventually(t, "no rows are left", func() bool {
		return queryInt(t, s, `SELECT count(*) FROM (SELECT name FROM holds UNION SELECT name FROM shares
			UNION SELECT name FROM semaphores UNION SELECT name FROM tickets UNION SELECT name FROM waiters)`) == 0
	})
}

// BenchmarkPermit acquires, renews and releases the last free permit, and is refused another.
func BenchmarkPermit(b *testing.B) {
	for _, n := range []int{1, 100, 1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := testStore(b, privateDir(b).Path)
			for range n - 1 {
				mustPermit(b, s, 1, n, time.Hour)
			}
			for b.Loop() {
				h := mustPermit(b, s, 1, n, time.Hour)
				if _, err := s.Try(b.Context(), permitRequest(1, n, time.Hour)); !errors.As(err, new(*driver.Busy)) {
					b.Fatalf("Try = %v, want Busy", err)
				}
				if err := renewHold(b, s, h); err != nil {
					b.Fatal(err)
				}
				mustRelease(b, s, h)
			}
		})
	}
}
