package workloads

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A trial is one contestant's part in a benchmark. As in a test, Fatal ends the current
// step, and Cleanup functions run when the trial is closed.
type trial struct {
	testing.TB
	Plan
	ctx        context.Context
	benchmark  Benchmark
	contestant contestants.Contestant
	servers    deployment
	url        string
	command    string // the path of holdfast, for the workloads that build it
	program    string // the path of the Go worker, for the workloads that build their own
	workers    []*worker
	jvms       *jvmPool
	cleanups   []func()
	failed     bool
}

// step calls f and returns its failure.
func (t *trial) step(f func()) error {
	cleanup, err := servertest.Run(func(tb testing.TB) {
		t.TB = tb
		f()
	})
	t.cleanups = append(t.cleanups, cleanup)
	t.failed = t.failed || err != nil
	return err
}

func (t *trial) close() {
	for _, cleanup := range slices.Backward(t.cleanups) {
		cleanup()
	}
}

func (t *trial) check(err error) { servertest.Check(t, err) }

func (t *trial) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-t.ctx.Done():
		t.Fatal(t.ctx.Err())
	}
}

// awaitWaiters returns when the store shows that many waiters for the first names. It
// looks at a sample of 100, so it then gives the others a moment.
func (t *trial) awaitWaiters(names, waiters int) {
	c, err := holdfast.Open(t.ctx, t.url, nil)
	t.check(err)
	defer c.Close(t.ctx)
	for i, end := 0, time.Now().Add(contestants.Patience); i < names; {
		h, err := c.Holder(t.ctx, contestants.LockName(i))
		switch {
		case err == nil && h.Waiters >= waiters:
			i += max(1, names/100)
		case time.Now().After(end):
			t.check(err)
			t.Fatalf("%s has %d of %d waiters after %v", contestants.LockName(i), h.Waiters, waiters, contestants.Patience)
		default:
			// This reports the error of a waiter that has given up.
			t.workers[len(t.workers)-1].call(contestants.Request{Op: contestants.OpIdle, Duration: 50 * time.Millisecond})
		}
	}
	t.sleep(t.Duration)
}
