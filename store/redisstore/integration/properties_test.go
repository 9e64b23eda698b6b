package integration

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/worker"
)

// This file has one test for each basic property of a distributed lock.

// TestExclusive checks that at most one client holds a lock. TestCounter checks the same
// across processes.
func TestExclusive(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		const clients, goroutines, times = 3, 3, 10
		counter := 0 // guarded only by the lock, which the race detector also checks
		var wg sync.WaitGroup
		for range clients {
			locks := e.open()
			for range goroutines {
				wg.Go(func() {
					for range times {
						err := locks.Do(waitContext(e), "name", func(context.Context, *holdfast.Lease) error {
							old := counter
							time.Sleep(time.Millisecond)
							counter = old + 1
							return nil
						})
						if err != nil {
							e.Error(err)
						}
					}
				})
			}
		}
		wg.Wait()
		if want := clients * goroutines * times; counter != want {
			e.Errorf("%d of %d updates were lost", want-counter, want)
		}
	})
}

// TestNoDeadlock checks that the lock of a dead holder expires. TestKilledHolder checks
// the timing.
func TestNoDeadlock(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		next := e.open()
		p := e.startHolder(waitTimeout)
		if _, err := next.Mutex("held", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
			e.Fatalf("TryLock of a held lock: %v, want %v", err, holdfast.ErrHeld)
		}
		p.Kill()
		if left := e.pttl(e.key("held")); left <= 0 || left > waitTimeout.Milliseconds() {
			e.Errorf("PTTL of the dead holder's lock = %d, want a TTL of at most %v", left, waitTimeout)
		}
		e.Do("PEXPIRE", e.key("held"), 1) // simulate expiry
		e.unlock(e.lock(next, "held", nil))
	})
}

// TestOnlyTheOwnerReleases checks that unlocking an expired lease does not affect the
// next holder.
func TestOnlyTheOwnerReleases(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		a, b := e.open(), e.open()
		late := e.lock(a, "name", longTTL)
		e.Do("PEXPIRE", e.key("name"), 0)
		next := e.lock(b, "name", nil)
		if err := late.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			e.Errorf("the late Unlock: %v, want %v", err, holdfast.ErrLost)
		}
		if err := a.Close(waitContext(e)); err != nil { // completes any background release
			e.Error(err)
		}
		if _, err := e.open().Mutex("name", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
			e.Errorf("after the late Unlock: %v, want %v", err, holdfast.ErrHeld)
		}
		e.unlock(next)
		if err := next.Unlock(); !errors.Is(err, holdfast.ErrNotHeld) {
			e.Errorf("a second Unlock: %v, want %v", err, holdfast.ErrNotHeld)
		}
	})
}

const (
	counterProcesses  = 8
	counterIncrements = 200
)

// TestCounter checks that no update is lost when eight processes increment a number by
// reading and writing it under a lock.
func TestCounter(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		n := testutil.Rounds(e, 10, counterIncrements)
		start := time.Now()
		if got := e.runCounter("count", n); got != counterProcesses*n {
			e.Errorf("the counter is %d, want %d", got, counterProcesses*n)
		}
		e.Logf("%v per increment, %d increments", time.Since(start)/time.Duration(counterProcesses*n), counterProcesses*n)
	})
}

// runCounter makes each worker process increment the counter the given number of times,
// and returns the final value.
func (e *testEnv) runCounter(job string, times int) int {
	e.Helper()
	e.Do("SET", "count", 0)
	var ps []*worker.Process
	for range counterProcesses {
		ps = append(ps, e.startWorker())
	}
	for _, p := range ps { // start together, so that the workers overlap
		p.Send("%s %s %d", job, e.Addr(), times)
	}
	for _, p := range ps {
		if reply := p.Reply(); reply != "ok" {
			e.Error(reply)
		}
		p.Want("ok", "close")
	}
	got, err := strconv.Atoi(e.Do("GET", "count").(string))
	if err != nil {
		e.Fatal(err)
	}
	return got
}
