// Package scenario has the clients, faults and checks with which a scenario uses one store. The
// scenarios for all stores are in test/promises, and those for a single store are in its folder.
package scenario

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// DefaultTTL is the documented default.
const DefaultTTL = 30 * time.Second

// An Env is a test on a store that is empty at first.
type Env struct {
	*testing.T
	stores.Deployment
	Bounds  stores.Bounds
	Virtual bool          // time is virtual, so durations are exact
	Slack   time.Duration // the allowance for scheduling delays and for the store's resolution

	NewStore func() driver.Store
	Direct   func() driver.Store // always the same store, without a client and without faults

	poll    time.Duration
	scratch func() string
}

// New returns an Env that has sent no request yet. Call it in the test's goroutine.
func New(t *testing.T, d stores.Deployment) *Env {
	e := &Env{T: t, Deployment: d, Bounds: d.Store.Bounds, Slack: 8 * time.Second, poll: 50 * time.Millisecond, scratch: sync.OnceValue(t.TempDir)}
	e.NewStore = func() driver.Store { return e.Deployment.NewStore(t) }
	e.Direct = sync.OnceValue(func() driver.Store {
		s := e.NewStore()
		t.Cleanup(func() { _ = s.Close(context.Background()) })
		return s
	})
	if d.Store.Has(stores.InMemory) {
		e.Virtual, e.Slack = true, time.Millisecond+e.Bounds.Jitter
		e.poll = min(max(e.Slack, 10*time.Millisecond), 100*time.Millisecond)
	}
	e.label()
	return e
}

// Unit returns the store's resolution of time.
func (e *Env) Unit() time.Duration { return e.Direct().Profile().Unit }

// Rounds returns n times HOLDFAST_ROUNDS, but at most limit. A slow store gets a part of a large n.
func (e *Env) Rounds(n, limit int) int {
	if n >= 100 {
		n /= max(e.Bounds.Slowdown, 1)
	}
	return min(testutil.Rounds(e, n, n), limit)
}

// Process starts a worker. It has used the store, so its first request can have a short TTL.
func (e *Env) Process() *worker.Process {
	e.Helper()
	p := worker.Start(e, e.URL)
	p.Want("ok", "lock warm-up 0s")
	p.Want("ok", "unlock warm-up")
	return p
}
