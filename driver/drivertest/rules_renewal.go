package drivertest

import (
	"cmp"
	"errors"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
)

var renewal = promise{"renewal", []rule{
	{"once", "Renew calls done exactly once for each index, before it returns", renewOnce},
	{"mixed", "a missing hold does not prevent renewal of the rest of the batch", renewMixed},
	{"none", "Renew with an empty batch does not call done", renewNone},
	{"concurrent", "Renew may be called concurrently", renewConcurrent},
	{"unlocked", "the store holds no internal mutex while it calls done", renewUnlocked},
}}

// A doneRecorder records the calls of Renew's done callback by index.
type doneRecorder struct {
	mu   sync.Mutex
	n    map[int]int
	errs map[int]error
}

func (r *doneRecorder) done(i int, _ driver.Validity, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.n[i]++
	r.errs[i] = err
}

// renewBatch renews hs, checks that done is called once per hold, and returns
// the errors by index.
func (e *env) renewBatch(c *client, hs []driver.Hold) map[int]error {
	e.Helper()
	r := &doneRecorder{n: map[int]int{}, errs: map[int]error{}}
	c.Renew(e.ctx, hs, r.done)
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range hs {
		if r.n[i] != 1 {
			e.errorf("done was called %d times for index %d of %d", r.n[i], i, len(hs))
		}
	}
	if len(r.n) > len(hs) {
		e.errorf("done was called for %d indices, want %d", len(r.n), len(hs))
	}
	return r.errs
}

// acquireMany acquires n locks. Renewing the returned holds doubles their TTL.
func (e *env) acquireMany(n int) []driver.Hold {
	e.Helper()
	hs, errs := make([]driver.Hold, n), make([]error, n)
	running := make(chan struct{}, maxParallel) // one by one, a distant store could take a whole TTL
	var wg sync.WaitGroup
	for i := range n {
		running <- struct{}{}
		r := e.first.newRequest(e.newName(), e.longTTL/2)
		wg.Go(func() {
			defer func() { <-running }()
			g, err := e.first.Try(e.ctx, r)
			hs[i], errs[i] = g.Hold, err
			hs[i].TTL = e.longTTL
		})
	}
	wg.Wait()
	if err := cmp.Or(errs...); err != nil {
		e.fatalf("Try on a free lock failed: %v", err)
	}
	return hs
}

func renewOnce(e *env) {
	e.allowManyRequests()
	for _, n := range []int{1, 2, 200} {
		for i, err := range e.renewBatch(e.first, e.acquireMany(n)) {
			if err != nil {
				e.errorf("Renew of a live hold failed at index %d of %d: %v", i, n, err)
			}
		}
	}
}

func renewMixed(e *env) {
	other := e.newClient()
	hs := e.acquireMany(9)
	for i := 0; i < len(hs); i += 2 {
		e.first.mustRelease(hs[i])
	}
	taken := other.mustAcquire(hs[2].Name, e.longTTL) // one released lock gets a new owner
	errs := e.renewBatch(e.first, hs)
	for i := range hs {
		switch gone := i%2 == 0; {
		case gone && !errors.Is(errs[i], driver.ErrGone):
			e.errorf("Renew of the released hold at index %d returned %v, want %v", i, errs[i], driver.ErrGone)
		case !gone && errs[i] != nil:
			e.errorf("Renew of the live hold at index %d failed: %v", i, errs[i])
		case !gone:
			if b := other.mustBeHeldBy(hs[i].Name, hs[i].Owner); !e.hidesExpiry(b) && b.Left <= e.longTTL/2 {
				e.errorf("the hold at index %d was reported as renewed but has only %v left", i, b.Left)
			}
		}
	}
	e.first.mustBeHeldBy(hs[2].Name, taken.Hold.Owner)
	other.mustBeFree(hs[0].Name)
}

func renewNone(e *env) {
	calls := 0
	e.first.Renew(e.ctx, nil, func(int, driver.Validity, error) { calls++ })
	if calls > 0 {
		e.errorf("done was called %d times", calls)
	}
}

func renewConcurrent(e *env) {
	hs := e.acquireMany(40)
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for range 3 {
				for _, err := range e.renewBatch(e.first, hs[5*i:5*i+5]) {
					if err != nil {
						e.errorf("Renew of a live hold failed: %v", err)
					}
				}
			}
		})
	}
	wg.Wait()
}

func renewUnlocked(e *env) {
	hs := e.acquireMany(3)
	e.checkReturns("Renew with a done callback that calls Release", 5*e.unit+e.slack, func() error {
		released := make(chan error, len(hs))
		e.first.Renew(e.ctx, hs, func(i int, _ driver.Validity, _ error) {
			_, err := e.first.Release(e.ctx, hs[i])
			released <- err
		})
		return cmp.Or(<-released, <-released, <-released)
	})
	for _, h := range hs {
		e.first.mustBeFree(h.Name)
	}
}
