// Package drivertest is the conformance suite for implementations of [driver.Store].
//
// A store runs the suite from one test:
//
//	func TestConformance(t *testing.T) {
//		drivertest.Run(t, drivertest.Harness{
//			Place: func(tb testing.TB) func() driver.Store {
//				path := filepath.Join(tb.TempDir(), "locks.db")
//				return func() driver.Store { return open(tb, path) }
//			},
//		})
//	}
//
// Each case checks one rule of the contract in package driver. Rules are grouped
// by the promise that they support, such as exclusion or fencing. A failure
// states the rule and then the behavior that violated it.
//
// A case is skipped, with the reason, if the store's [driver.Profile] declares a
// weakness that exempts it, if the store lacks the optional interface under
// test, or if the case does not apply to the store's setup (see [Harness]).
// In real time, a case is also skipped if a request that needs a live hold fails
// only after that hold's TTL, as it can on a machine that stalls.
//
// The package also provides [Faulty], which injects network faults for tests of
// code that uses a store.
package drivertest

import (
	"cmp"
	"context"
	"path"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Harness describes the store under test.
type Harness struct {
	// Place creates an empty backend for one case, such as a new database or key
	// prefix. It returns a function that opens a new client of that backend on each
	// call. The suite closes the clients; Place must register any other cleanup with
	// tb.Cleanup. Place is required.
	Place func(tb testing.TB) (client func() driver.Store)

	// Virtual runs each case in a [testing/synctest] bubble instead of in real time.
	// Cases then take no real time and check timing exactly. It suits in-process
	// stores that never block on I/O.
	Virtual bool

	// Unit is the TTL of a hold that a case lets expire. It defaults to 1s if
	// Virtual is set and to 500ms otherwise, and is raised to the store's MinTTL.
	//
	// Holds that must stay alive get 3 to 240 units. In real time, each of those
	// units is at least one second, so a small Unit is safe on a busy machine even
	// though no case is retried.
	Unit time.Duration

	// Slack is how late an expiry or a notification may be observed. It allows for a
	// busy machine and for the store's poll interval. It defaults to zero if Virtual
	// is set, and otherwise to 20 units or 20s, whichever is longer.
	Slack time.Duration

	// ClockError is added to Profile.Unit when two times are compared. It is for a store that
	// computes expiry in the client, from an inexact reading of the server's clock.
	ClockError time.Duration

	// Lag is how much too late a reported expiry may be. It is for a store that replies before
	// all of its servers have executed a request, as a quorum does.
	Lag time.Duration

	// Direct declares that requests reach the store by a function call that returns
	// when its context is done, so no request can arrive late. Such a store may
	// ignore Request.NotAfter, and the cases that check it are skipped.
	Direct bool

	// LazyExpiry declares that the backend deletes expired holds in the background, and
	// that they count as held until then.
	LazyExpiry bool

	// Parallel runs several cases at once, regardless of the -parallel flag, because most
	// of their time is spent waiting. Place must be safe for concurrent use. The cases
	// that may call Restart run alone.
	Parallel bool

	// Restart simulates a crash and restart of the backend that Place created last,
	// and returns when the backend accepts requests again. If forget is true, the
	// backend loses its data. If Restart is nil, the [driver.Proposer] cases that
	// need it are skipped.
	Restart func(forget bool)
}

// A promise is a group of rules that together support one guarantee to users.
// Each is declared in a file named rules_NAME.go.
type promise struct {
	name  string
	rules []rule
}

// A rule is one case of the suite.
type rule struct {
	name  string
	text  string // the rule as a sentence, printed on failure
	check func(e *env)
}

// promises is the whole suite.
var promises = []promise{
	profile, names, exclusion, expiry, ownership, fencing, blocks, waiting, watching, queueing, handoff,
	cancelling, closing, renewal, retries, resting, breaking, inspection, tickets, sharing, downgrading,
	permits, permitQueue, values, latches, transfers,
	diagnosis, voting,
}

// Run runs the suite against a store. Each case is a subtest named promise/rule,
// such as "expiry/renewed".
func Run(t *testing.T, h Harness) {
	running := make(chan struct{}, maxParallel)
	check := func(p promise, parallel bool) {
		t.Run(p.name, func(t *testing.T) {
			forEach(p.rules, parallel, func(r rule) {
				running <- struct{}{}
				defer func() { <-running }()
				t.Run(r.name, func(t *testing.T) { h.run(t, p, r) })
			})
		})
	}
	forEach(promises, h.Parallel, func(p promise) {
		if p.name != voting.name {
			check(p, h.Parallel)
		}
	})
	check(voting, h.Parallel && h.Restart == nil) // A restart would disturb other cases.
}

// maxParallel limits the cases that run at once, and so the backend's connections.
const maxParallel = 8

// forEach calls f for all items, and returns when the calls have returned.
func forEach[T any](items []T, concurrently bool, f func(T)) {
	var wg sync.WaitGroup
	for _, item := range items {
		if concurrently {
			wg.Go(func() { f(item) })
		} else {
			f(item)
		}
	}
	wg.Wait()
}

// run checks one rule, in a synctest bubble if h.Virtual is set.
func (h Harness) run(t *testing.T, p promise, r rule) {
	check := func(t *testing.T) {
		e := newEnv(t, h, p, r)
		if w := e.exemption(); w != "" {
			t.Skipf("not applicable: the store declares %q", w)
		}
		r.check(e)
	}
	if !h.Virtual {
		check(t)
		return
	}
	var inBubble *testing.T
	synctest.Test(t, func(t *testing.T) {
		inBubble = t
		check(t)
	})
	// synctest.Test passes on a failure, but not a skip. The reason is already in the log.
	if inBubble.Skipped() {
		t.SkipNow()
	}
}

// newEnv creates the backend and the first client of a case.
func newEnv(t testing.TB, h Harness, p promise, r rule) *env {
	e := &env{TB: t, id: path.Join(p.name, r.name), text: r.text, harness: h}
	e.open = h.Place(t)
	e.first = e.newClient()
	e.profile = e.first.Profile()
	e.setDurations()
	ctx, cancel := context.WithTimeout(t.Context(), 4*e.longTTL)
	t.Cleanup(cancel)
	e.ctx = ctx
	return e
}

// setDurations derives the TTLs and limits of a case from the harness.
func (e *env) setDurations() {
	h := e.harness
	defaultUnit, minScale := 500*time.Millisecond, time.Second
	if h.Virtual {
		defaultUnit, minScale = time.Second, 0
	}
	e.unit = max(cmp.Or(h.Unit, defaultUnit), e.profile.MinTTL)
	scale := max(e.unit, minScale)
	e.longTTL = 60 * scale
	if m := e.profile.MaxTTL; m > 0 {
		e.longTTL = min(e.longTTL, m)
	}
	e.shortTTL = max(e.unit, min(3*scale, e.longTTL/3))
	e.slack = h.Slack
	if e.slack == 0 && !h.Virtual {
		e.slack = 20 * scale
	}
}
