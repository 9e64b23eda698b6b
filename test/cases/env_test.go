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
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// env is a test environment with one initially empty lock namespace. Each client
// reaches it through its own faulty network.
type env struct {
	testing.TB
	store          string             // one of "memory", "quorum", "sqlite" and "redis"
	virtual        bool               // time is virtual, so durations are exact
	slack          time.Duration      // allowance for scheduling delays
	idleGoroutines int                // goroutines that a client may keep until it is closed
	dir            string             // holds the SQLite store and scratch files
	url            string             // store URL for other processes
	redis          *server            // nil unless the store is Redis
	nodes          []*memstore.Server // nil unless the store is a quorum
	newStore       func() driver.Store
	direct         driver.Store // bypasses injected faults
}

const pollInterval = 10 * time.Millisecond

// eachStore runs a case in virtual time on the memory store and a quorum and, in
// the soak, in real time on SQLite and Redis.
func eachStore(t *testing.T, f func(e *env)) {
	t.Helper()
	t.Parallel()
	inMemory(t, f)
	inQuorum(t, f)
	inSQLite(t, "sqlite", f)
	inRedis(t, "redis", f)
}

// eachProcess runs f on each store that processes can share.
func eachProcess(t *testing.T, name string, f func(e *env)) {
	t.Helper()
	inSQLite(t, name, f)
	inRedis(t, name+" redis", f)
}

func inMemory(t *testing.T, f func(e *env)) {
	t.Helper()
	inVirtualTime(t, "memory", func(e *env) {
		e.idleGoroutines = 2 // renewer and reaper
		e.newStore = memstore.NewServer().Store
		f(initEnv(e))
	})
}

// inQuorum runs f on a quorum of three memory stores.
func inQuorum(t *testing.T, f func(e *env)) {
	t.Helper()
	inVirtualTime(t, "quorum", func(e *env) {
		e.slack = 50 * time.Millisecond // quorum waiters add random jitter
		e.idleGoroutines = 20
		e.nodes = []*memstore.Server{memstore.NewServer(), memstore.NewServer(), memstore.NewServer()}
		e.newStore = func() driver.Store {
			var nodes []driver.Store
			for _, s := range e.nodes {
				nodes = append(nodes, s.Store())
			}
			s, err := quorum.NewStore(nodes, &quorum.Options{MaxTTL: 10 * 365 * 24 * time.Hour})
			if err != nil {
				e.Fatal(err)
			}
			return s
		}
		f(initEnv(e))
	})
}

// hasVirtualVariant is the set of tests that have called inVirtualTime.
var hasVirtualVariant sync.Map

// inVirtualTime runs a variant of a case in a synctest bubble.
func inVirtualTime(t *testing.T, store string, f func(e *env)) {
	t.Helper()
	hasVirtualVariant.Store(t, true)
	t.Run(store, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			e := &env{TB: t, store: store, virtual: true, slack: time.Millisecond}
			e.runLabeled(f)
		})
	})
}

// inRealTime runs a variant of a case in real time, in the soak only. In the gate
// it fails a test that would otherwise pass without running anything.
func inRealTime(t *testing.T, name string, f func(e *env)) {
	t.Helper()
	if !testutil.Soak {
		if _, ok := hasVirtualVariant.Load(t); !ok {
			t.Fatal("no virtual-time variant precedes this one: move the test to a _soak_test.go file")
		}
		return
	}
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		e := &env{TB: t, slack: 8 * time.Second, dir: t.TempDir()}
		e.runLabeled(f)
	})
}

func inSQLite(t *testing.T, name string, f func(e *env)) {
	t.Helper()
	inRealTime(t, name, func(e *env) {
		e.store, e.url = "sqlite", "sqlite:"+e.dir
		e.idleGoroutines = 3 // renewer, reaper and the store's notification listener
		e.newStore = func() driver.Store {
			s, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: e.dir})
			if err != nil {
				e.Fatal(err)
			}
			return s
		}
		f(initEnv(e))
	})
}

func initEnv(e *env) *env {
	e.direct = e.rawStore()
	e.holding("any") // creates the SQLite database
	return e
}

// sec converts seconds to a duration.
func (e *env) sec(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }

// rawStore returns a store without a client, for sending single requests.
func (e *env) rawStore() driver.Store {
	s := e.newStore()
	e.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

// holding returns the current hold on name, or nil.
func (e *env) holding(name string) *driver.Holding {
	e.Helper()
	hs, err := e.direct.(driver.Inspector).Inspect(context.Background(), name)
	if err != nil {
		e.Fatalf("inspect %q: %v", name, err)
	}
	if len(hs) == 0 {
		return nil
	}
	return &hs[0]
}

func (e *env) held(name string) bool { return e.holding(name) != nil }

// hold returns name's hold as its owner would send it.
func (e *env) hold(name string, ttl time.Duration) driver.Hold {
	e.Helper()
	h := e.holding(name)
	if h == nil {
		e.Fatalf("%q is not held", name)
	}
	return driver.Hold{Name: name, Kind: h.Kind, Owner: h.Owner, Token: h.Token, TTL: ttl}
}

// allFree reports whether no lock is held.
func (e *env) allFree() bool {
	e.Helper()
	if e.redis != nil {
		return len(e.redis.locks()) == 0
	}
	return !e.held("")
}

// waiters returns the number of clients waiting for name, which must be held.
func (e *env) waiters(name string) int {
	e.Helper()
	if e.redis != nil {
		return e.redis.subscribers(name)
	}
	n := e.holding(name).Waiters
	for _, node := range e.nodes { // a quorum itself reports -1
		ws, err := node.Store().(driver.QueueInspector).Tickets(context.Background(), name)
		if err != nil {
			e.Fatal(err)
		}
		n = max(n, len(ws))
	}
	return n
}

// waitNoWaiters waits until name has no waiters. On Redis this takes longer, because
// subscriptions linger.
func (e *env) waitNoWaiters(name string) {
	e.Helper()
	d := e.sec(1)
	if e.redis != nil {
		d = linger
	}
	e.eventually(d, "no waiters remain", func() bool { return e.waiters(name) == 0 })
}

// remove deletes the hold on name without notifying its holder.
func (e *env) remove(name string) {
	e.Helper()
	if e.redis != nil {
		if e.redis.Do("DEL", e.redis.key(name)) != int64(1) {
			e.Fatalf("%q is not held", name)
		}
		return
	}
	r, err := e.direct.Release(context.Background(), e.hold(name, 0))
	if err != nil || !r.Freed {
		e.Fatalf("remove %q: %+v, %v", name, r, err)
	}
}

// snapshot holds the properties of a hold that only its owner may change.
type snapshot struct {
	owner                string
	token                int64
	minExpiry, maxExpiry time.Time // bounds on the expiry time
}

func (e *env) snapshot(name string) snapshot {
	e.Helper()
	before := time.Now()
	h := e.holding(name)
	if h == nil {
		return snapshot{}
	}
	return snapshot{h.Owner, h.Token, before.Add(h.Left), time.Now().Add(h.Left)}
}

// wantUnchanged stops the test if the hold on name differs from before.
func (e *env) wantUnchanged(name string, before snapshot) {
	e.Helper()
	now := e.snapshot(name)
	if now.owner != before.owner || now.token != before.token {
		e.Fatalf("hold on %q changed from %+v to %+v", name, before, now)
	}
	const tolerance = 2 * time.Millisecond
	if now.minExpiry.After(before.maxExpiry.Add(tolerance)) || now.maxExpiry.Before(before.minExpiry.Add(-tolerance)) {
		e.Fatalf("expiry of %q moved by %v", name, now.minExpiry.Sub(before.minExpiry))
	}
}

// sleep is for delays that are part of the scenario.
func (e *env) sleep(d time.Duration) { <-time.After(d) }

// eventually stops the test unless cond becomes true within d.
func (e *env) eventually(d time.Duration, what string, cond func() bool) {
	e.Helper()
	for end := time.Now().Add(d + e.slack); !cond(); e.sleep(pollInterval) {
		if time.Now().After(end) {
			e.Fatalf("condition not met within %v: %s", d, what)
		}
	}
}

// consistently stops the test unless cond stays true for d.
func (e *env) consistently(d time.Duration, what string, cond func() bool) {
	e.Helper()
	for start := time.Now(); ; e.sleep(pollInterval) {
		if !cond() {
			e.Fatalf("condition became false after %v: %s", time.Since(start), what)
		}
		if time.Since(start) >= d {
			return
		}
	}
}

// noErr fails the test if err is not nil.
func (e *env) noErr(err error) {
	e.Helper()
	if err != nil {
		e.Errorf("unexpected error: %v", err)
	}
}

// wantErr fails the test unless err matches all targets.
func (e *env) wantErr(err error, targets ...error) {
	e.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			e.Errorf("error = %v, want %v", err, target)
		}
	}
}

// wantNotErr fails the test if err matches target.
func (e *env) wantNotErr(err, target error) {
	e.Helper()
	if errors.Is(err, target) {
		e.Errorf("error %v unexpectedly matches %q", err, target)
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
