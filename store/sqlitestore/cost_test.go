//go:build linux || darwin || freebsd

package sqlitestore

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// However long the queue is, a release wakes one waiter and alerts the next.
func TestCostOfHandoff(t *testing.T) {
	s := quietStore(t, privateDir(t))
	h := mustTry(t, s, "n", time.Hour).Hold
	var qs []*queued
	var awaits []func()
	for range frontSize + 2 {
		c := quietStore(t, s.dir)
		c.timing.first = time.Hour
		if err := c.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		q := enqueue(t, c, "n")
		qs, awaits = append(qs, q), append(awaits, q.watch())
	}
	mustRelease(t, s, h)
	for i, q := range qs {
		awaits[i]()
		mustRelease(t, q.s, q.mustClaim())
	}
	for i, q := range qs[1:] { // the first one also watches the holder's files
		odb := q.s.current.Load()
		if n := requests(q.s); n != 4 {
			t.Errorf("waiter %d made %d requests, want 4: register, queue, claim and release", i, n)
		}
		if n := odb.waits.messageCounts(pipe.Key("n", q.r.Owner)); n != [2]uint32{1, 1} {
			t.Errorf("waiter %d got %v messages, want one of each kind", i, n)
		}
	}
	for _, table := range []string{"holds", "tickets", "waiters", "names"} {
		wantRows(t, s, table, 0)
	}
}

func TestCostOfCycle(t *testing.T) {
	const cycles, maxAllocs, maxBytes = 100, 150, 7600
	s := quietStore(t, privateDir(t))
	r := newRequest("n", time.Hour)
	cycle := func() {
		g, err := s.Try(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		mustRelease(t, s, g.Hold)
	}
	cycle()                           // prepares the statements
	s.current.Load().notifier.Close() // a slow cycle would start it, with a request of its own
	first := requests(s)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range cycles {
		cycle()
	}
	runtime.ReadMemStats(&after)
	if n := requests(s) - first; n != 2*cycles {
		t.Errorf("%d cycles took %d transactions, want 2 each", cycles, n)
	}
	allocs, bytes := (after.Mallocs-before.Mallocs)/cycles, (after.TotalAlloc-before.TotalAlloc)/cycles
	if allocs > maxAllocs || bytes > maxBytes {
		t.Errorf("a cycle made %d allocations of %d bytes, want at most %d and %d", allocs, bytes, maxAllocs, maxBytes)
	}
}

// liveHeap keeps s from checking its waiters meanwhile, because that garbage would count as live.
func liveHeap(t *testing.T, s *Store) int {
	var m runtime.MemStats
	err := s.WhileBlocked(func() error {
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return int(m.HeapAlloc)
}

func TestCostOfManyNames(t *testing.T) {
	n := testutil.Rounds(t, 150, 10_000)
	a := quietStore(t, privateDir(t))
	b := quietStore(t, a.dir)
	first := mustTry(t, a, "first", time.Hour).Hold
	ticket := enqueue(t, b, "first")
	await := ticket.watch()

	heap := liveHeap(t, b)
	for i := range n {
		mustTry(t, a, fmt.Sprint("name", i), time.Hour)
	}
	perHold := (liveHeap(t, b) - heap) / n

	heap, goroutines := liveHeap(t, b), runtime.NumGoroutine()
	for i := range n {
		q := enqueue(t, b, fmt.Sprint("name", i))
		defer b.Watch(q.r, q.busy, func() { t.Errorf("the waiter for %s was woken", q.r.Name) })()
	}
	perWait := (liveHeap(t, b) - heap) / n
	t.Logf("%d bytes per held name, %d per awaited name", perHold, perWait)
	if perHold > 300 || perWait > 1900 {
		t.Error("want at most 300 and 1900 bytes")
	}
	if more := runtime.NumGoroutine() - goroutines; more > 2 { // the holder may start its watcher
		t.Errorf("%d waiters started %d goroutines", n, more)
	}
	ticket.mustWait() // it may have expired by now
	mustRelease(t, a, first)
	await()
}

func dirSize(t *testing.T, dir string) (size int64) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			size += info.Size()
		}
	}
	return size
}

func TestNamesDoNotStay(t *testing.T) {
	t.Parallel()
	s := testStore(t, privateDir(t).Path)
	pages := queryInt(t, s, "PRAGMA page_count")
	for i := range 20 {
		mustTry(t, s, fmt.Sprintf("%01000d", i), time.Hour)
	}
	execSQL(t, s, "DELETE FROM holds")
	for i := range testutil.Rounds(t, 350, 100_000) {
		mustRelease(t, s, mustTry(t, s, fmt.Sprint("order:", i), time.Hour).Hold)
	}
	if n := queryInt(t, s, "PRAGMA page_count"); n != pages {
		t.Errorf("the database grew from %d to %d pages", pages, n)
	}
	size := dirSize(t, s.dir.Path)
	if t.Logf("the directory has %d bytes", size); size >= 2e6 {
		t.Error("want less than 2 MB")
	}
}

func BenchmarkHandoff(b *testing.B) {
	dir := privateDir(b).Path
	holder, waiter := testStore(b, dir), testStore(b, dir)
	h := mustTry(b, holder, "n", time.Hour).Hold
	for b.Loop() {
		q := enqueue(b, waiter, "n")
		await := q.watch()
		mustRelease(b, holder, h)
		await()
		h, holder, waiter = q.mustClaim(), waiter, holder
	}
}
