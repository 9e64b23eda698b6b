//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// These tests load the machine, so they do not run in parallel with others.

// TestContinuousFaults checks exclusion and progress while scripts are flushed or
// connections are killed every 10 ms.
func TestContinuousFaults(t *testing.T) {
	for _, command := range []string{"SCRIPT FLUSH", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal"} {
		t.Run(command, func(t *testing.T) {
			onNewServer(t, redistest.Spec{}, func(e *testEnv) {
				clients := []*holdfast.Client{e.open("timeout=3s"), e.open("timeout=3s")}
				stop := e.repeatCommand(command)
				defer stop()
				var work sync.WaitGroup
				var holders [2]atomic.Int32
				for _, c := range clients {
					for i := range 4 {
						work.Go(func() { e.lockRepeatedly(c, fmt.Sprint("k", i%2), &holders[i%2], testutil.Rounds(t, 25, 25)) })
					}
				}
				work.Wait()
			})
		})
	}
}

// repeatCommand runs a command every 10 ms until stop is called.
func (e *testEnv) repeatCommand(command string) (stop func()) {
	ctx, cancel := context.WithCancel(e.Context())
	var g sync.WaitGroup
	g.Go(func() {
		for ctx.Err() == nil {
			if _, err := e.TryDo(commandArgs(command)...); err != nil {
				e.Error(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Millisecond):
			}
		}
	})
	return func() {
		cancel()
		g.Wait()
	}
}

// lockRepeatedly acquires a lock n times and checks that it is the only holder.
func (e *testEnv) lockRepeatedly(c *holdfast.Client, name string, holders *atomic.Int32, n int) {
	ctx, cancel := context.WithTimeout(e.Context(), 2*waitTimeout)
	defer cancel()
	for range n {
		l, err := c.Mutex(name, nil).Lock(ctx)
		if err != nil {
			e.Errorf("Lock: %v", err)
			return
		}
		if holders.Add(1) > 1 {
			e.Error("two callers hold the lock")
		}
		holders.Add(-1)
		if err := unlockWithRetry(l); err != nil {
			e.Errorf("Unlock: %v", err)
		}
	}
}

// TestInspectDoesNotStarveAcquire checks that continuous inspections neither block an
// acquire nor exceed the connection limit.
func TestInspectDoesNotStarveAcquire(t *testing.T) {
	cfg := batchingConfig
	cfg.timeout = 4 * waitTimeout // queued calls bypass the in-flight limit after an eighth of the timeout
	e := newFaultEnv(t, cfg)
	e.warmUp()
	const inspectors = 100
	var inspections atomic.Int32
	var wg sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	for range inspectors {
		wg.Go(func() {
			for ctx.Err() == nil {
				_, _ = e.client.HoldersOf(ctx, "other")
				inspections.Add(1)
			}
		})
	}
	testutil.Eventually(e, "the inspections are running", func() bool { return inspections.Load() > 2*inspectors })
	for range 3 {
		lease, err := e.client.Mutex("mine", &holdfast.MutexOptions{TTL: waitTimeout / 2}).TryLock(t.Context()) // the request timeout is a third of the TTL
		if err != nil {
			t.Errorf("TryLock during inspections: %v", err)
			break
		}
		e.must(lease.Unlock())
	}
	stop()
	wg.Wait()
	if n := e.link.Connections(); n > testhook.MinInFlight+1 {
		t.Errorf("%d connections for %d inspecting goroutines, want at most %d", n, inspectors, testhook.MinInFlight+1)
	}
}

// TestCancelUnderLoad cancels acquires at random times. Other calls on the same
// connections must succeed, and no lock may stay held.
func TestCancelUnderLoad(t *testing.T) {
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := e.open("timeout=3s")
	deadline := time.Now().Add(2 * time.Second)
	var calls sync.WaitGroup
	for i := range 3 {
		calls.Go(func() {
			for time.Now().Before(deadline) {
				ctx, cancel := context.WithTimeout(t.Context(), rand.N(500*time.Microsecond))
				l, err := locks.Mutex(fmt.Sprint("canceled:", i), longTTL).Lock(ctx)
				cancel()
				if err == nil {
					err = l.Unlock()
				}
				if err != nil && !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("caller with a deadline: %v", err)
				}
			}
		})
		calls.Go(func() {
			for n := 0; time.Now().Before(deadline); n++ {
				if err := locks.Do(t.Context(), fmt.Sprint("uncanceled:", i), noop); err != nil {
					t.Errorf("caller without a deadline, after %d locks: %v", n, err)
				}
			}
		})
	}
	calls.Wait()
	for i := range 3 {
		testutil.Eventually(e, "the lock is released", func() bool { return e.pttl(e.key(fmt.Sprint("canceled:", i))) == -2 })
	}
}

// TestHugeHash checks that a foreign hash with a million fields is rejected without
// being scanned or modified.
func TestHugeHash(t *testing.T) {
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	v := foreignValue{name: "huge", description: "a hash of 1000002 fields", command: "HSET KEY mode read " + redissonOwner + " 1", ttl: true}
	e.putForeign(v)
	e.Do("EVAL", millionFieldsScript, 1, e.key(v.name))
	c, store := e.open(), e.newStore()
	e.ResetCommands()
	e.checkRejected(v, c, store)
	counts := e.Commands()
	for command := range strings.FieldsSeq("hkeys hvals hgetall hscan hset hdel del unlink") {
		if counts[command] > 0 {
			t.Errorf("%s was used on a hash of a million fields", command)
		}
	}
}

const millionFieldsScript = `
for i = 1, 1000 do
  local fields = {}
  for j = 1, 1000 do
    fields[2 * j - 1] = i * 1000 + j
    fields[2 * j] = ''
  end
  redis.call('HSET', KEYS[1], unpack(fields))
end`
