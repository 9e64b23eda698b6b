//go:build soak && (linux || darwin || freebsd)

package sqlitestore_test

import (
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func newClient(t *testing.T, dir string) *holdfast.Client {
	c, err := sqlitestore.New(options(dir))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(t.Context()) }) // canceled by then, so it does not wait for leases
	return c
}

func lockMany(t *testing.T, c *holdfast.Client, n int) []*holdfast.Lease {
	leases := make([]*holdfast.Lease, n)
	for i := range leases {
		var err error
		if leases[i], err = c.Mutex(fmt.Sprint("order:", i), nil).Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return leases
}

func ownCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// The limits in these tests leave room for noise. The benchmark measures the ratios.

func TestManyHeldNames(t *testing.T) {
	unlockAll := func(n int, hold time.Duration) time.Duration {
		leases := lockMany(t, newClient(t, tempDir(t)), n)
		before := ownCPU()
		time.Sleep(hold)
		held := ownCPU()
		var wg sync.WaitGroup
		for part := range slices.Chunk(leases, n/16) {
			wg.Go(func() {
				for _, l := range part {
					if err := l.Unlock(); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		t.Logf("%d locks: %v of CPU time to hold for %v, %v to unlock", n, held-before, hold, ownCPU()-held)
		return ownCPU() - held
	}
	if few, many := unlockAll(10_000, 0), unlockAll(100_000, 30*time.Second); many > 20*few {
		t.Error("the cost grows faster than the number of locks")
	}
}

func TestManyAwaitedNames(t *testing.T) {
	handoff := func(n int) time.Duration {
		dir := tempDir(t)
		leases, waiter := lockMany(t, newClient(t, dir), n), newClient(t, dir)
		granted := make(chan error, n)
		for i := range n {
			go func() {
				_, err := waiter.Mutex(fmt.Sprint("order:", i), nil).Lock(t.Context())
				granted <- err
			}()
		}
		testutil.Eventually(t, "every name has a waiter", func() bool {
			time.Sleep(time.Second) // listing is expensive
			hs, err := waiter.Holders(t.Context())
			return err == nil && !slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return h.Waiters == 0 })
		})
		var times []time.Duration
		before := ownCPU()
		for _, l := range leases[:500] {
			began := time.Now()
			if err := l.Unlock(); err != nil {
				t.Fatal(err)
			}
			if err := testutil.Receive(t, "the grant", granted); err != nil {
				t.Fatal(err)
			}
			times = append(times, time.Since(began))
		}
		slices.Sort(times)
		t.Logf("%d names: a hand-off takes %v, and %v of CPU time", n, times[250], (ownCPU()-before)/500)
		return times[250]
	}
	if few, many := handoff(1000), handoff(10_000); many > 3*few {
		t.Error("the cost grows with the number of names")
	}
}

func TestStoppedProcessesDelayBriefly(t *testing.T) {
	for stopped, limit := range map[int]time.Duration{1: 3 * time.Second, 10: 8 * time.Second} {
		dir := tempDir(t)
		s := open(t, dir)
		g := mustTry(t, s, "n", time.Hour)
		ps := make([]*worker.Process, stopped+1)
		for i := range ps {
			ps[i] = start(t, dir)
			defer ps[i].Kill()
			ps[i].Send("lock n 1h")
			awaitWaiters(t, s, "n", i+1)
		}
		for _, p := range ps[:stopped] {
			p.Freeze()
		}
		began := time.Now()
		if _, err := s.Release(t.Context(), g.Hold); err != nil {
			t.Fatal(err)
		}
		reply, delay := ps[stopped].Reply(), time.Since(began)
		if t.Logf("behind %d stopped waiters: %s after %v", stopped, reply, delay); reply != "ok" || delay > limit {
			t.Errorf("want ok within %v", limit)
		}
	}
}

func TestPermitsThroughLongQueue(t *testing.T) {
	perWaiter := func(n int) time.Duration {
		const limit = 10
		dir := tempDir(t)
		all, err := newClient(t, dir).Semaphore("n", limit, nil).Acquire(t.Context(), limit)
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		for range 10 {
			sem := newClient(t, dir).Semaphore("n", limit, nil)
			for i := range n / 10 {
				wg.Go(func() {
					l, err := sem.Acquire(t.Context(), 1+i%3)
					if err == nil {
						err = l.Unlock()
					}
					if err != nil {
						t.Error(err)
					}
				})
			}
		}
		s := open(t, dir)
		testutil.Eventually(t, "all waiters have tickets", func() bool {
			time.Sleep(200 * time.Millisecond) // listing is expensive
			ts, err := s.Tickets(t.Context(), "n")
			return err == nil && len(ts) == n
		})
		before := ownCPU()
		if err := all.Unlock(); err != nil {
			t.Error(err)
		}
		wg.Wait()
		cost := (ownCPU() - before) / time.Duration(n)
		t.Logf("%d waiters: %v of CPU time for each", n, cost)
		return cost
	}
	if few, many := perWaiter(100), perWaiter(1000); many > 3*few {
		t.Error("the cost for each waiter grows with the queue")
	}
}
