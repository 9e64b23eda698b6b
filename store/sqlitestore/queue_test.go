//go:build linux || darwin || freebsd

package sqlitestore

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// quietStore returns a Store in which no short timer ends an offer or wakes a waiter.
func quietStore(t *testing.T, d statedir.Dir) *Store {
	s := testStore(t, d.Path)
	s.DisableRecheck()
	s.KeepOffers()
	return s
}

// requests returns the number of reads and transactions of s.
func requests(s *Store) int { return database.TestHooks{DB: s.current.Load().db}.Uses() }

func wantRows(t *testing.T, s *Store, from string, want int64) {
	t.Helper()
	if n := queryInt(t, s, "SELECT count(*) FROM "+from); n != want {
		t.Errorf("%d rows in %s, want %d", n, from, want)
	}
}

// A queued is a request that has a ticket.
type queued struct {
	t    testing.TB
	s    *Store
	r    driver.Request
	busy *driver.Busy
}

func enqueue(t testing.TB, s *Store, name string) *queued {
	t.Helper()
	return enqueueRequest(t, s, newRequest(name, time.Hour))
}

func enqueueRequest(t testing.TB, s *Store, r driver.Request) *queued {
	t.Helper()
	q := &queued{t: t, s: s, r: r}
	q.r.Queue = true
	q.mustWait()
	return q
}

func (q *queued) mustWait() {
	q.t.Helper()
	if _, err := q.s.Try(q.t.Context(), q.r); !errors.As(err, &q.busy) || q.busy.Position < 1 {
		q.t.Fatalf("Try = %#v, want a ticket", err)
	}
}

func (q *queued) mustClaim() driver.Hold {
	q.t.Helper()
	g, err := q.s.Try(q.t.Context(), q.r)
	if err != nil || g.Validity.TTL < q.r.TTL {
		q.t.Fatalf("Try = %+v, %v; want a grant for %v", g, err, q.r.TTL)
	}
	return g.Hold
}

// watch starts to wait, and returns a function that blocks until the waiter is woken.
func (q *queued) watch() (await func()) {
	woken, wake := context.WithCancel(context.Background())
	w := newWaiter(q.r, q.busy, wake)
	q.s.current.Load().waits.add(w, q.busy.Seen.(*seen), q.busy.Left)
	return func() {
		q.t.Helper()
		testutil.Receive(q.t, "the wake-up", woken.Done())
	}
}

// newQueue returns a store that holds lock "n", and the tickets of n other clients.
func newQueue(t *testing.T, n int) (*Store, driver.Hold, []*queued) {
	s := quietStore(t, privateDir(t))
	h := mustTry(t, s, "n", time.Hour).Hold
	qs := make([]*queued, n)
	for i := range qs {
		qs[i] = enqueue(t, quietStore(t, s.dir), "n")
	}
	return s, h, qs
}

// crash makes s look dead to other clients.
func crash(t *testing.T, s *Store) {
	l := s.current.Load().liveness
	_ = l.OSFile().Close()
	testutil.Eventually(t, "the flock is released", func() bool { return liveness.IsDead(s.dir, l.ID) })
}

func TestClaimExtendsOffer(t *testing.T) {
	s, h, qs := newQueue(t, 1)
	mustRelease(t, s, h)
	if b := mustBeBusy(t, s, "n"); b.Owner != qs[0].r.Owner || b.Left > s.timing.claim {
		t.Errorf("Try = %#v, want a short hold of the waiter", b)
	}
	qs[0].watch()() // the message came before the wait
	qs[0].mustClaim()
	if b := mustBeBusy(t, s, "n"); b.Left < time.Hour/2 {
		t.Errorf("the claimed hold has %v left, want an hour", b.Left)
	}
}

func TestDeadWaitersAreSkipped(t *testing.T) {
	s, h, qs := newQueue(t, 1)
	for range 2 * frontSize {
		enqueue(t, qs[0].s, "n")
	}
	live := enqueue(t, quietStore(t, s.dir), "n")
	await := live.watch()
	crash(t, qs[0].s)
	mustRelease(t, s, h)
	await()
	live.mustClaim()
}

func TestNextWaiterWatchesNewHolder(t *testing.T) {
	s, h, qs := newQueue(t, 1)
	enqueue(t, qs[0].s, "n") // dies with the holder
	next := enqueue(t, quietStore(t, s.dir), "n")
	if !filewatch.Supported {
		t.Skip("not applicable: this system has no inotify: waiters poll")
	}
	await := next.watch()
	mustRelease(t, s, h)
	qs[0].mustClaim()
	testutil.Eventually(t, "the waiter watches the holder", next.s.WatchesHolder)
	crash(t, qs[0].s)
	await()
	next.mustClaim()
}

func TestExpiredOfferIsNotClaimed(t *testing.T) {
	s, h, qs := newQueue(t, 2)
	mustRelease(t, s, h)
	execSQL(t, s, "UPDATE holds SET expires = 0")
	qs[0].mustWait()
	qs[1].mustClaim()
}

// A container may have its own boot ID.
func TestOfferFromOtherBoot(t *testing.T) {
	s, h, qs := newQueue(t, 1)
	execSQL(t, s, "UPDATE tickets SET boot = 'another', expires = 1")
	mustRelease(t, s, h)
	wantRows(t, s, "holds", 1)
	execSQL(t, s, "UPDATE holds SET boot = 'another'")
	qs[0].mustClaim()
	if b := mustBeBusy(t, s, "n"); b.Left < time.Hour/2 {
		t.Errorf("the claimed hold has %v left, want an hour", b.Left)
	}
}

func TestTicketWithoutPipePolls(t *testing.T) {
	s, h, qs := newQueue(t, 1)
	other := quietStore(t, s.dir)
	mustBeBusy(t, other, "n")
	if err := os.MkdirAll(s.dir.File("pipe-"+clientID(other))+"/x", 0o700); err != nil {
		t.Fatal(err)
	}
	q := enqueue(t, other, "n")
	await := q.watch()
	crash(t, qs[0].s)
	mustRelease(t, s, h)
	await()
	q.mustClaim()
}

func TestFullPipe(t *testing.T) {
	s, h, qs := newQueue(t, 2)
	await := qs[1].watch()
	crash(t, qs[0].s)
	odb := qs[1].s.current.Load()
	func() {
		odb.waits.mu.Lock() // stops the reader after one read
		defer odb.waits.mu.Unlock()
		for pipe.Send(s.dir, odb.liveness.ID, 0) == nil {
		}
		mustRelease(t, s, h)
	}()
	await()
	qs[1].mustClaim()
}

func TestSweepRemovesPipes(t *testing.T) {
	s, _, qs := newQueue(t, 3)
	crash(t, qs[0].s)
	qs[1].s.current.Load().liveness.Discard() // as if it had closed without removing its pipe
	s.current.Load().sweep(t.Context())
	if ids := pipe.Clients(s.dir); len(ids) != 1 {
		t.Errorf("pipes = %q; want only the live client's", ids)
	}
	wantRows(t, s, "tickets", 1)
}

func TestPollingIsFastOnlyWhileQueueMoves(t *testing.T) {
	var w waiter
	for w.position = 2; w.position > 0; w.position-- {
		if d := w.nextPoll(); d <= 0 || d > pollInterval/10 {
			t.Errorf("first delay at position %d = %v", w.position, d)
		}
		for range 15 {
			w.nextPoll()
		}
		if d := w.nextPoll(); d != pollInterval {
			t.Errorf("later delay at position %d = %v, want %v", w.position, d, pollInterval)
		}
	}
}
