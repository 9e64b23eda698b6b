package backendtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// A Place is a set of empty tables with the default names.
type Place struct {
	Store   *locks.Store
	Backend sqlstore.Backend
	Exec    func(statement string) string // returns the first value of a query
	LongAgo string                        // a SQL expression for a time; only Counting and Values need it
}

// Sharing checks what the conformance suite cannot see of shared holds.
func Sharing(t *testing.T, newPlace func(*testing.T) Place) {
	for name, test := range map[string]func(sharingTest){
		"batch":               sharingTest.batch,
		"stale cover":         sharingTest.staleCover,
		"interrupted release": sharingTest.interruptedRelease,
		"lost cover":          sharingTest.lostCover,
		"long queue":          sharingTest.longQueue,
		"missing table":       sharingTest.missingTable,
	} {
		t.Run(name, func(t *testing.T) { test(sharingTest{t, newPlace(t)}) })
	}
}

type sharingTest struct {
	*testing.T
	Place
}

// Request returns a request of a new owner that will not wait.
func Request(kind driver.Kind, name string, ttl time.Duration) driver.Request {
	return driver.Request{Name: name, Kind: kind, Owner: ownerid.New("test"), TTL: ttl, Fair: kind != driver.Mutex}
}

// Acquire sends Request(kind, name, ttl), which must be granted.
func Acquire(t testing.TB, s driver.Store, kind driver.Kind, name string, ttl time.Duration) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), Request(kind, name, ttl))
	check(t, err)
	return g.Hold
}

func (t sharingTest) acquire(kind driver.Kind, ttl time.Duration) driver.Hold {
	t.Helper()
	return Acquire(t, t.Store, kind, "a", ttl)
}

func (t sharingTest) release(h driver.Hold) {
	t.Helper()
	if r, err := t.Store.Release(t.Context(), h); !r.Freed {
		t.Fatalf("Release returned %+v, %v", r, err)
	}
}

func (t sharingTest) renew(h driver.Hold) (err error) {
	t.Store.Renew(t.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}

func (t sharingTest) busy(r driver.Request) *driver.Busy {
	t.Helper()
	_, err := t.Store.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		t.Fatalf("a %v request returned %v, want Busy", r.Kind, err)
	}
	return b
}

func (t sharingTest) batch() { SharedBatch(t.T, t.Store, t.Backend) }

// SharedBatch runs each statement for readers with several names, readers and TTLs. Tokens
// are ahead of the clock, which would otherwise hide an overlap.
func SharedBatch(t *testing.T, s driver.Store, b sqlstore.Sharing) {
	const floor, odd = 1 << 52, `锁\'"?$name`
	ctx, writer := t.Context(), Acquire(t, s, driver.Write, "written", time.Hour)
	names, hours := []string{"read", "read", "read", "written", "written", odd}, []time.Duration{1, 3, 2, 1, 1, 4}
	tokens := make(map[int64]int64)
	step := func(f func(context.Context, []*sqlstore.Op) error, firstID int64, scale time.Duration, want string) (ops []*sqlstore.Op) {
		t.Helper()
		for i, name := range names {
			id := firstID + int64(i)
			ops = append(ops, &sqlstore.Op{
				Name: name, Owner: fmt.Sprint("c:", id), ID: id, TTL: hours[i] * scale, Token: tokens[id],
				Floor: floor, Spare: []int64{2, 1, 0, 1, 0, 0}[i], NotAfter: time.Now().Add(testutil.Timeout),
			})
		}
		check(t, f(ctx, ops))
		for i, op := range ops {
			if op.Applied != (want[i] == '+') {
				t.Fatalf("operation %d is %+v, want %c", i, *op, want[i])
			}
			tokens[op.ID] = op.Row.Token
		}
		return ops
	}
	share := func(ctx context.Context, ops []*sqlstore.Op) error { return b.Share(ctx, "c", ops) }
	wantCovers := func(want string) []sqlstore.Cover {
		t.Helper()
		covers, err := b.Covers(ctx, []string{"read", odd})
		check(t, err)
		var got strings.Builder
		for _, c := range covers {
			fmt.Fprintf(&got, "%s %.0f-%.0f %s,", c.State, max(c.Left, 0).Hours(), max(c.Excess, 0).Hours(), c.Reader)
		}
		if got.String() != want {
			t.Fatalf("the covers are %q, want %q", got.String(), want)
		}
		return covers
	}

	first, repeated, second := step(share, 10, time.Hour, "+++--+"), step(share, 10, time.Minute, "+++--+"), step(share, 20, time.Hour/2, "+++--+")
	last := int64(floor)
	for i, op := range slices.Concat(first[:3], second[:3]) {
		if op.Row.Token <= last || i < 3 && repeated[i].Row.Token != op.Row.Token {
			t.Errorf("reader %d has the token %d after %d, or another when repeated", i, op.Row.Token, last)
		}
		last = op.Row.Token
	}
	if row := first[4].Row; row.Owner != writer.Owner || !row.Write {
		t.Errorf("a refused reader got the row %+v", row)
	}
	wantCovers("shared 3-0 c:11,shared 4-0 c:15,")
	step(b.RenewShared, 10, 2*time.Hour, "+++--+")
	wantCovers("shared 6-0 c:11,shared 8-0 c:15,")
	step(b.ReleaseShared, 20, 0, "+++--+")
	step(b.ReleaseShared, 20, 0, "------")
	check(t, b.ReleaseShared(ctx, []*sqlstore.Op{first[1], first[5]}))
	if n, err := b.Shorten(ctx, wantCovers("shared 6-2 c:12,shared 8-0 ,")); n != 2 {
		t.Errorf("Shorten returned %d, %v", n, err)
	}
	wantCovers("shared 4-0 c:12,free 0-0 ,")

	check(t, s.(driver.Downgrader).Downgrade(ctx, writer))
	for _, now := range []bool{false, true} {
		check(t, s.Break(ctx, writer.Name, writer.Owner, writer.Token, now))
	}
	if rows, err := b.InspectShared(ctx, ""); len(rows) != 2 {
		t.Errorf("InspectShared returned %+v, %v, want two readers", rows, err)
	}
}

// A grant or renewal comes between the two steps of a release, and does not extend the cover.
func (t sharingTest) staleCover() {
	b := t.Backend
	long, short := t.acquire(driver.Read, 9*time.Hour), t.acquire(driver.Read, time.Hour)
	t.Exec("DELETE FROM holdfast_locks_shared WHERE owner = '" + long.Owner + "'")
	short.TTL = 2 * time.Hour
	for name, change := range map[string]func(){
		"renewal": func() { check(t, t.renew(short)) },
		"grant":   func() { t.acquire(driver.Read, 3*time.Hour) },
	} {
		covers, err := b.Covers(t.Context(), []string{"a"})
		check(t, err)
		change()
		if n, err := b.Shorten(t.Context(), covers); n != 0 || err != nil {
			t.Errorf("after a %s, Shorten returned %d, %v", name, n, err)
		}
	}
}

// A client dies after it has deleted its reader.
func (t sharingTest) interruptedRelease() {
	t.acquire(driver.Read, time.Hour)
	t.Exec("DELETE FROM holdfast_locks_shared")
	t.release(t.acquire(driver.Mutex, time.Hour))

	h := t.acquire(driver.Read, time.Hour)
	t.Exec("DELETE FROM holdfast_locks_shared")
	_, err := t.Store.Release(t.Context(), h)
	if state := t.Exec("SELECT state FROM holdfast_locks" + LockRows); state != "free" {
		t.Errorf("after a repeated release (%v), the lock is %s", err, state)
	}
}

// A reader whose cover was deleted must not return after a writer has held the lock.
func (t sharingTest) lostCover() {
	old := t.acquire(driver.Read, 2*time.Hour)
	t.Exec("DELETE FROM holdfast_locks" + LockRows)
	t.release(t.acquire(driver.Write, time.Hour))
	current := t.acquire(driver.Read, time.Hour)
	if err := t.renew(old); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew returned %v, want ErrGone", err)
	}
	if hs, err := t.Store.Inspect(t.Context(), "a"); len(hs) != 1 {
		t.Errorf("Inspect returned %+v, %v, want one reader", hs, err)
	}
	t.release(current)

	t.acquire(driver.Read, time.Hour)
	again := Request(driver.Read, "a", time.Hour)
	again.Owner = old.Owner
	if g, err := t.Store.Try(t.Context(), again); g.First <= current.Token {
		t.Errorf("a repeated Try returned %+v, %v, want a new token", g, err)
	}
}

// More readers wait than Stand counts, before and after a writer.
func (t sharingTest) longQueue() {
	const n = sqlstore.MaxAhead + 2
	h := t.acquire(driver.Write, time.Hour)
	var queue []driver.Request
	for i := range n + 2 {
		r := Request(driver.Read, "a", time.Hour)
		if r.Queue = true; i == n {
			r.Kind = driver.Write
		}
		defer t.Store.Watch(r, t.busy(r), func() {})()
		queue = append(queue, r)
	}
	t.release(h)
	t.busy(queue[n+1])
	t.busy(Request(driver.Read, "a", time.Hour))
	_, err := t.Store.Try(t.Context(), queue[n-1])
	check(t, err)
}

func (t sharingTest) missingTable() {
	h := t.acquire(driver.Write, time.Hour)
	for _, create := range []func(){
		func() { check(t, t.Store.Downgrade(t.Context(), h)) },
		func() { t.acquire(driver.Read, time.Hour) },
		func() { check(t, t.Store.Init(t.Context(), driver.InitOptions{})) },
	} {
		t.Exec("DROP TABLE holdfast_locks_shared")
		create()
	}
	t.Exec("DROP TABLE holdfast_locks_shared")
	t.busy(Request(driver.Mutex, "a", time.Hour))
}

// ReadersAndWriters uses two locks in every way at once, with four goroutines for each client.
func ReadersAndWriters(t *testing.T, rounds int, clients ...*holdfast.Client) {
	storetest.Contention{Names: []string{"0", "1"}, Rounds: rounds, Extend: true}.ReadersAndWriters(t, clients...)
}
