//go:build unix

package cases_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// world is one empty place where locks live. A case opens clients there, each
// behind a network of its own, and looks at the place with an eye that no fault
// disturbs.
type world struct {
	testing.TB
	store    string        // "memory", "sqlite" or "redis"
	virtual  bool          // time is virtual, so durations are exact
	slack    time.Duration // how late a busy machine may be
	standing int           // how many goroutines a client may keep until it is closed
	dir      string        // of sqlite, and of what a case writes
	url      string        // by which other processes open the place
	redis    *server       // where it is one
	place    func() driver.Store
	eye      driver.Store
}

// poll is how often conditions are looked at.
const poll = 10 * time.Millisecond

// eachStore runs a case in virtual time on the memory store and a quorum and, in
// the soak, in real time on SQLite and Redis.
func eachStore(t *testing.T, f func(w *world)) {
	t.Helper()
	t.Parallel()
	inMemory(t, f)
	inQuorum(t, f)
	inFolder(t, "sqlite", f)
	inRedis(t, "redis", f)
}

// eachProcess runs a case of several processes wherever these can meet.
func eachProcess(t *testing.T, name string, f func(w *world)) {
	t.Helper()
	inFolder(t, name, f)
	inRedis(t, name+" redis", f)
}

func inMemory(t *testing.T, f func(w *world)) {
	t.Helper()
	inVirtualTime(t, "memory", func(w *world) {
		w.standing = 2 // for its renewals and for what it gives back
		w.place = memstore.NewServer().Store
		f(newWorld(w))
	})
}

// inQuorum runs a case on three servers in memory that vote.
func inQuorum(t *testing.T, f func(w *world)) {
	t.Helper()
	inVirtualTime(t, "quorum", func(w *world) {
		w.slack = 50 * time.Millisecond // those who wait for votes do so at random
		w.standing = 20
		servers := []*memstore.Server{memstore.NewServer(), memstore.NewServer(), memstore.NewServer()}
		w.place = func() driver.Store {
			var nodes []driver.Store
			for _, s := range servers {
				nodes = append(nodes, s.Store())
			}
			s, err := quorum.NewStore(nodes, &quorum.Options{MaxTTL: 10 * 365 * 24 * time.Hour})
			if err != nil {
				w.Fatal(err)
			}
			return s
		}
		f(newWorld(w))
	})
}

// hasVirtualVariant is the set of tests that have called inVirtualTime.
var hasVirtualVariant sync.Map

// inVirtualTime runs a variant of a case in a synctest bubble.
func inVirtualTime(t *testing.T, store string, f func(w *world)) {
	t.Helper()
	hasVirtualVariant.Store(t, true)
	t.Run(store, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{TB: t, store: store, virtual: true, slack: time.Millisecond}
			w.apart(f)
		})
	})
}

// inRealTime runs a variant of a case in real time, in the soak only. In the gate
// it fails a test that would otherwise pass without running anything.
func inRealTime(t *testing.T, name string, f func(w *world)) {
	t.Helper()
	if !testutil.Soak {
		if _, ok := hasVirtualVariant.Load(t); !ok {
			t.Fatal("no virtual-time variant precedes this one: move the test to a _soak_test.go file")
		}
		return
	}
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		w := &world{TB: t, slack: 8 * time.Second, dir: t.TempDir()}
		w.apart(f)
	})
}

func inFolder(t *testing.T, name string, f func(w *world)) {
	t.Helper()
	inRealTime(t, name, func(w *world) {
		w.store, w.url = "sqlite", "sqlite:"+w.dir
		w.standing = 3 // and for the signals of its store
		w.place = func() driver.Store {
			s, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: w.dir})
			if err != nil {
				w.Fatal(err)
			}
			return s
		}
		f(newWorld(w))
	})
}

func newWorld(w *world) *world {
	w.eye = w.bare()
	w.holding("any") // makes the folder
	return w
}

// s converts seconds to a duration.
func (w *world) s(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }

// bare returns a store without a client, for single requests.
func (w *world) bare() driver.Store {
	s := w.place()
	w.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

// holding returns who holds name now, or nil.
func (w *world) holding(name string) *driver.Holding {
	w.Helper()
	hs, err := w.eye.(driver.Inspector).Inspect(context.Background(), name)
	if err != nil {
		w.Fatalf("inspect %q: %v", name, err)
	}
	if len(hs) == 0 {
		return nil
	}
	return &hs[0]
}

func (w *world) held(name string) bool { return w.holding(name) != nil }

// hold returns name's hold as its owner would send it.
func (w *world) hold(name string, ttl time.Duration) driver.Hold {
	w.Helper()
	h := w.holding(name)
	if h == nil {
		w.Fatalf("nobody holds %q", name)
	}
	return driver.Hold{Name: name, Kind: h.Kind, Owner: h.Owner, Token: h.Token, TTL: ttl}
}

// nothing reports whether nobody holds anything.
func (w *world) nothing() bool {
	w.Helper()
	if w.redis != nil {
		return len(w.redis.locks()) == 0
	}
	return !w.held("")
}

// waiters is how many clients wait for name, which somebody holds.
func (w *world) waiters(name string) int {
	w.Helper()
	if w.redis != nil {
		return w.redis.listeners(name)
	}
	return w.holding(name).Waiters
}

// deserted waits until nobody waits for name. A client of Redis listens for a
// while after its last waiter has left.
func (w *world) deserted(name string) {
	w.Helper()
	d := w.s(1)
	if w.redis != nil {
		d = linger
	}
	w.soon(d, "nobody waits", func() bool { return w.waiters(name) == 0 })
}

// remove takes name away behind the library's back: its holder is not told.
func (w *world) remove(name string) {
	w.Helper()
	if w.redis != nil {
		if w.redis.Do("DEL", w.redis.key(name)) != int64(1) {
			w.Fatalf("nobody holds %q", name)
		}
		return
	}
	r, err := w.eye.Release(context.Background(), w.hold(name, 0))
	if err != nil || !r.Freed {
		w.Fatalf("remove %q: %+v, %v", name, r, err)
	}
}

// state is what must not change in a hold that nobody of its owner touches.
type state struct {
	owner          string
	token          int64
	ends, surelyBy time.Time // between these
}

func (w *world) state(name string) state {
	w.Helper()
	before := time.Now()
	h := w.holding(name)
	if h == nil {
		return state{}
	}
	return state{h.Owner, h.Token, before.Add(h.Left), time.Now().Add(h.Left)}
}

// untouched fails the case if name is not held exactly as before.
func (w *world) untouched(name string, before state) {
	w.Helper()
	now := w.state(name)
	if now.owner != before.owner || now.token != before.token {
		w.Fatalf("%q was %+v and is %+v", name, before, now)
	}
	const exact = 2 * time.Millisecond
	if now.ends.After(before.surelyBy.Add(exact)) || now.surelyBy.Before(before.ends.Add(-exact)) {
		w.Fatalf("the end of %q moved by %v", name, now.ends.Sub(before.ends))
	}
}

// pass lets time pass, where that is part of the case.
func (w *world) pass(d time.Duration) { <-time.After(d) }

// soon waits for a condition that must hold within d.
func (w *world) soon(d time.Duration, what string, cond func() bool) {
	w.Helper()
	for end := time.Now().Add(d + w.slack); !cond(); w.pass(poll) {
		if time.Now().After(end) {
			w.Fatalf("not within %v: %s", d, what)
		}
	}
}

// throughout watches a condition that must hold all the time for d.
func (w *world) throughout(d time.Duration, what string, cond func() bool) {
	w.Helper()
	for start := time.Now(); ; w.pass(poll) {
		if !cond() {
			w.Fatalf("not any more after %v: %s", time.Since(start), what)
		}
		if time.Since(start) >= d {
			return
		}
	}
}

// is fails the case unless err matches all targets.
func (w *world) is(err error, targets ...error) {
	w.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			w.Errorf("error %v does not match %q", err, target)
		}
	}
}

// isnt fails the case if err matches target.
func (w *world) isnt(err, target error) {
	w.Helper()
	if errors.Is(err, target) {
		w.Errorf("error %v matches %q", err, target)
	}
}

// randomDurations returns a function that draws durations in [0, limit) from a
// fixed seed. The function is safe for concurrent use.
func randomDurations() func(limit time.Duration) time.Duration {
	var mu sync.Mutex
	r := rand.New(rand.NewPCG(1, 1))
	return func(limit time.Duration) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return time.Duration(r.Int64N(int64(limit)))
	}
}
