package drivertest

import (
	"sync"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/driver"
)

var exclusion = promise{"exclusion", []rule{
	{"one-owner", "while one owner holds a lock, every other owner gets Busy, even on the same client", exclusionOneOwner},
	{"busy", "Busy describes the current hold", exclusionBusy},
	{"released", "a released lock is free", exclusionReleased},
	{"race", "exactly one of many concurrent Try calls on a free lock is granted", exclusionRace},
	{"counter", "at most one owner holds a lock at any time", exclusionCounter},
}}

func exclusionOneOwner(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	other.mustBeBusy(name)
	e.first.mustBeBusy(name)
	e.first.mustRelease(g.Hold)
}

func exclusionBusy(e *env) {
	name, other := e.newName(), e.newClient()
	g := e.first.mustAcquire(name, e.longTTL)
	b := other.mustBeHeldBy(name, g.Hold.Owner)
	if b.Kind != driver.Mutex {
		e.errorf("Kind is %v, want mutex", b.Kind)
	}
	if b.Resting {
		e.errorf("Resting is set for a live hold")
	}
	if !e.hidesExpiry(b) && (b.Left <= 0 || b.Left > e.longTTL+e.tolerance()) {
		e.errorf("Left is %v for a hold with TTL %v", b.Left, e.longTTL)
	}
	if b.Position != 0 {
		e.errorf("Position is %d, want 0 for a request that is not queued", b.Position)
	}
}

func exclusionReleased(e *env) {
	name, other := e.newName(), e.newClient()
	for range 3 {
		e.first.mustRelease(e.first.mustAcquire(name, e.longTTL).Hold)
		other.mustRelease(other.mustAcquire(name, e.longTTL).Hold)
	}
}

// runConcurrently runs fn in eight goroutines, two for each of four clients, and
// waits for them.
func runConcurrently(e *env, fn func(c *client)) {
	e.Helper()
	cs := []*client{e.first, e.newClient(), e.newClient(), e.newClient()}
	var wg sync.WaitGroup
	for i := range 2 * len(cs) {
		wg.Go(func() { fn(cs[i%len(cs)]) })
	}
	wg.Wait()
}

func exclusionRace(e *env) {
	name := e.newName()
	var granted atomic.Int32
	runConcurrently(e, func(c *client) {
		if _, err := c.Try(e.ctx, c.newRequest(name, e.longTTL)); err == nil {
			granted.Add(1)
		}
	})
	if n := granted.Load(); n != 1 {
		e.errorf("%d of 8 owners were granted the lock", n)
	}
}

// exclusionCounter increments a counter under the lock. It pauses between the
// read and the write, so overlapping holders lose updates.
func exclusionCounter(e *env) {
	const rounds = 5
	name := e.newName()
	var n atomic.Int64 // atomic because the race detector cannot see the store's lock
	var last atomic.Int64
	runConcurrently(e, func(c *client) {
		for range rounds {
			g, err := c.await(e.ctx, name, e.longTTL)
			if err != nil {
				e.errorf("waiting for the lock failed: %v", err)
				return
			}
			old := n.Load()
			if token := g.Hold.Token; last.Swap(token) >= token {
				e.errorf("token %d is not greater than the previous token", token)
			}
			sleep(e.ctx, e.unit/1000)
			n.Store(old + 1)
			if rel, err := c.Release(e.ctx, g.Hold); err != nil || !rel.Freed {
				e.errorf("Release of a live hold returned %+v, %v; want Freed true", rel, err)
			}
		}
	})
	if got := n.Load(); got != 8*rounds {
		e.errorf("%d of %d increments under the lock were lost", 8*rounds-got, 8*rounds)
	}
}
