//go:build unix

package cases_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// cycle acquires and releases n distinct locks.
func (c *client) cycle(prefix string, n int) {
	c.env.Helper()
	for i := range n {
		err := c.Do(context.Background(), fmt.Sprint(prefix, i), func(context.Context, *holdfast.Lease) error { return nil })
		if err != nil {
			c.env.Fatal(err)
		}
	}
}

// The state of an unused name is deleted after the documented time: a minute in the
// memory store, a day in SQLite and Redis.
func TestB087UnusedNamesExpire(t *testing.T) {
	checkHeap := func(e *env) {
		n := scaled(e, 3000, 100_000)
		a := e.client()
		use := func(round int) uint64 {
			a.cycle(fmt.Sprint("round ", round, " name "), n)
			a.net.Forget()
			a.events.reset()
			e.sleep(2 * time.Minute)
			return heapInUse()
		}
		use(0)
		early := use(1)
		for round := range 4 {
			use(2 + round)
		}
		if grown := int64(heapInUse()) - int64(early); grown > 4*50*int64(n) { // a leaked name would cost more than 50 bytes
			e.Errorf("%d names leaked %d bytes", 4*n, grown)
		}
		if !e.allFree() {
			e.Error("a lock is still held")
		}
	}
	inMemory(t, checkHeap)
	inQuorum(t, checkHeap)
	inSQLite(t, "sqlite", func(e *env) {
		n := scaled(e, 500, 100_000)
		a := e.client()
		a.cycle("old ", n)
		if r := e.countRows("leftovers.sql"); r != 0 {
			e.Errorf("%d rows of holds, waiters and breaks are left", r)
		}
		e.exec("age.sql") // ages every name by two days
		a.cycle("new ", n/2)
		if r := e.countRows("names.sql"); r > n/2+2 {
			e.Errorf("%d names are stored, want only the %d recent ones", r, n/2)
		}
		if n := e.countFiles(); n > 3+64+4 { // database, notification and client files
			e.Errorf("too many files in the store directory: %d", n)
		}
	})
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(e *env) {
		n := scaled(e, 500, 100_000)
		e.client().cycle("old ", n)
		const day = 24 * time.Hour
		// The token mark, one key for all names, has no TTL.
		isMark := func(key string) bool { return key == e.redis.key("{hf:mark}") }
		keys := slices.DeleteFunc(e.redis.keys(), isMark)
		for _, key := range keys {
			if left := e.redis.pttl(key); left <= 0 || left > day.Milliseconds() {
				e.Errorf("the TTL of %q is %d ms", key, left)
			}
		}
		if len(keys) < n {
			e.Errorf("test is ineffective: only %d keys exist for %d names", len(keys), n)
		}
		e.redis.Skew(day)
		if keys := slices.DeleteFunc(e.redis.keys(), isMark); len(keys) > 0 {
			e.Errorf("a day later %d keys are left, such as %q", len(keys), keys[0])
		}
	})
}

// heapInUse returns the size of the live heap in bytes.
func heapInUse() uint64 {
	runtime.GC()
	runtime.GC() // collect objects freed by finalizers and cleanups
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// testdata returns the contents of a file in the testdata directory.
func (e *env) testdata(file string) string {
	e.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		e.Fatal(err)
	}
	return string(b)
}

// database opens the SQLite database directly, bypassing the store.
func (e *env) database() *sql.DB {
	e.Helper()
	db, err := sql.Open("sqlite", "file:"+filepath.Join(e.dir, "locks.db")+"?_pragma=busy_timeout(10000)")
	if err != nil {
		e.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	e.Cleanup(func() { _ = db.Close() })
	return db
}

func (e *env) exec(file string) {
	e.Helper()
	if _, err := e.database().Exec(e.testdata(file)); err != nil {
		e.Fatal(err)
	}
}

func (e *env) countRows(file string) (n int) {
	e.Helper()
	if err := e.database().QueryRow(e.testdata(file)).Scan(&n); err != nil {
		e.Fatal(err)
	}
	return n
}

func (e *env) countFiles() int {
	e.Helper()
	entries, err := os.ReadDir(e.dir)
	if err != nil {
		e.Fatal(err)
	}
	return len(entries)
}

// Acquiring, renewing and releasing locks leaks no goroutines.
func TestB089NoGoroutinePerLock(t *testing.T) {
	eachStore(t, func(e *env) {
		n := scaled(e, 300, 10_000)
		if e.store == "memory" {
			n = 10_000
		}
		a := e.client()
		base := e.goroutines()
		a.cycle("k", n)
		var renewed []*holdfast.Lease
		for i := range 20 {
			renewed = append(renewed, a.lock(fmt.Sprint("renewed ", i), e.ttl(9)))
		}
		e.sleep(e.sec(4))
		for _, l := range renewed {
			e.unlock(l)
		}
		if len(a.net.Calls(drivertest.Renew)) == 0 {
			e.Error("test is ineffective: no renewal was sent")
		}
		e.waitGoroutines(base + e.idleGoroutines)
	})
}

// Close stops all of the client's goroutines, even if leases are still held.
func TestB091CloseEndsAllGoroutines(t *testing.T) {
	eachStore(t, func(e *env) {
		n := scaled(e, 100, 1000)
		if e.store == "memory" {
			n = 1000
		}
		base := e.goroutines()
		for _, open := range []int{0, 10, 10, 10} {
			c := e.coldClient()
			c.cycle("k", n)
			for i := range open {
				c.lock(fmt.Sprint("open ", i), e.ttl(10))
			}
			ctx, cancel := context.WithTimeout(context.Background(), e.sec(1))
			err := c.Close(ctx)
			cancel()
			if (err != nil) != (open > 0) {
				e.Errorf("close with %d leases open: %v", open, err)
			}
			e.waitGoroutines(base)
		}
	})
}

// Waiting for several locks at once leaks no subscription, and each lock can be
// waited for again.
func TestB093WaitersLeaveNoSubscription(t *testing.T) {
	eachStore(t, func(e *env) {
		rounds := scaled(e, 5, 1000)
		clients := []*client{e.client(), e.client()}
		base := e.goroutines()
		workers := 200
		if e.store != "memory" {
			workers, rounds = 40, scaled(e, 3, 100)
		}
		var counts [2]int // guarded by the locks
		var wg sync.WaitGroup
		for i := range workers {
			c, name := clients[i/2%2], i%2
			wg.Go(func() {
				for range rounds {
					e.noErr(c.Do(context.Background(), fmt.Sprint("k", name), func(context.Context, *holdfast.Lease) error {
						was := counts[name]
						runtime.Gosched()
						counts[name] = was + 1
						return nil
					}))
				}
			})
		}
		wg.Wait()
		if want := workers / 2 * rounds; counts != [2]int{want, want} {
			e.Errorf("counted %v, want %d each: updates were lost", counts, want)
		}
		e.waitGoroutines(base + 2*e.idleGoroutines)
		for _, name := range []string{"k0", "k1"} {
			l := clients[0].lock(name, e.ttl(30))
			e.waitNoWaiters(name)
			p := clients[1].startWaiter(context.Background(), name, e.ttl(30))
			e.unlock(l)
			e.unlock(p.acquired(e.sec(1)))
		}
	})
}

// Reentrant acquires add no renewals, and the last Unlock stops renewal.
func TestB095ReentryLeavesNoRenewal(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", e.ttl(8))
		leases := []*holdfast.Lease{l}
		for range 2 {
			inner, err := a.lockNested(l, "k", reentrant)
			e.noErr(err)
			leases = append(leases, inner)
		}
		a.net.Forget()
		e.consistently(e.sec(8.5), "a holds the lock", func() bool { return l.Check() == nil })
		if n := len(a.net.Calls(drivertest.Renew)); n > 4 {
			e.Errorf("%d renewals in three intervals, want at most 4", n)
		}
		for _, l := range leases {
			e.unlock(l)
		}
		a.net.Forget()
		e.sleep(e.sec(8.5))
		if cs := a.net.Calls(); len(cs) != 0 {
			e.Errorf("%d requests after the last unlock: %+v", len(cs), cs)
		}
	})
}
