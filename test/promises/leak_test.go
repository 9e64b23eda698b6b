//go:build unix

package promises

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// The state of an unused name is deleted after the documented time: a minute in the
// memory store, a day in SQLite and Redis.
func TestB087UnusedNamesExpire(t *testing.T) {
	inMemory(t, func(e *site) {
		n := e.Rounds(3000, 100_000)
		a := e.Client()
		use := func(round int) uint64 {
			a.Cycle(fmt.Sprint("round ", round, " name "), n)
			a.Net.Forget()
			a.Events.Reset()
			e.Sleep(2 * time.Minute)
			return heapInUse()
		}
		use(0)
		early := use(1)
		for round := range 4 {
			use(2 + round)
		}
		if grown := int64(heapInUse()) - int64(early); grown > 4*50*int64(n) { // a leaked name would cost more than 50 bytes
			e.Errorf("%d names leaked %d bytes", 4*n, grown)
		}
		if !e.AllFree() {
			e.Error("a lock is still held")
		}
	})
}

// heapInUse returns the size of the live heap in bytes.
func heapInUse() uint64 {
	runtime.GC()
	runtime.GC() // collect objects freed by finalizers and cleanups
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// Acquiring, renewing and releasing locks leaks no goroutines.
func TestB089NoGoroutinePerLock(t *testing.T) {
	eachStore(t, busy, func(e *site) {
		n := e.Rounds(300, 10_000)
		if e.Bounds.Fast {
			n = 10_000
		}
		a := e.Client()
		base := e.Goroutines()
		a.Cycle("k", n)
		var renewed []*holdfast.Lease
		for i := range 20 {
			renewed = append(renewed, a.Lock(fmt.Sprint("renewed ", i), e.TTL(9)))
		}
		e.Sleep(e.Sec(4))
		for _, l := range renewed {
			e.Unlock(l)
		}
		if len(a.Net.Calls(drivertest.Renew)) == 0 {
			e.Error("test is ineffective: no renewal was sent")
		}
		e.WaitGoroutines(base + e.Bounds.IdleGoroutines)
	})
}

// Close stops all of the client's goroutines, even if leases are still held.
func TestB091CloseEndsAllGoroutines(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		n := e.Rounds(100, 1000)
		if e.Bounds.Fast {
			n = 1000
		}
		base := e.Goroutines()
		for _, open := range []int{0, 10, 10, 10} {
			c := e.ColdClient()
			c.Cycle("k", n)
			for i := range open {
				c.Lock(fmt.Sprint("open ", i), e.TTL(10))
			}
			ctx, cancel := context.WithTimeout(context.Background(), e.Sec(1))
			err := c.Close(ctx)
			cancel()
			if (err != nil) != (open > 0) {
				e.Errorf("close with %d leases open: %v", open, err)
			}
			e.WaitGoroutines(base)
		}
	})
}

// Waiting for several locks at once leaks no subscription, and each lock can be
// waited for again.
func TestB093WaitersLeaveNoSubscription(t *testing.T) {
	eachStore(t, busy, func(e *site) {
		rounds := e.Rounds(5, 1000)
		clients := []*scenario.Client{e.Client(), e.Client()}
		base := e.Goroutines()
		workers := 200
		if !e.Bounds.Fast {
			workers, rounds = 40, e.Rounds(3, 100)
		}
		var counts [2]int // guarded by the locks
		var wg sync.WaitGroup
		for i := range workers {
			c, name := clients[i/2%2], i%2
			wg.Go(func() {
				for range rounds {
					e.NoErr(c.Do(context.Background(), fmt.Sprint("k", name), func(context.Context, *holdfast.Lease) error {
						was := counts[name]
						runtime.Gosched()
						counts[name] = was + 1
						return nil
					}))
				}
			})
		}
		wg.Wait()
		if want := workers / 2 * rounds; counts != [2]int{want, want} {
			e.Errorf("counted %v, want %d each: updates were lost", counts, want)
		}
		e.WaitGoroutines(base + 2*e.Bounds.IdleGoroutines)
		for _, name := range []string{"k0", "k1"} {
			l := clients[0].Lock(name, e.TTL(30))
			e.WaitNoWaiters(name)
			p := clients[1].StartWaiter(context.Background(), name, e.TTL(30))
			e.Unlock(l)
			e.Unlock(p.Acquired(e.Sec(1)))
		}
	})
}

// Reentrant acquires add no renewals, and the last Unlock stops renewal.
func TestB095ReentryLeavesNoRenewal(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", e.TTL(8))
		leases := []*holdfast.Lease{l}
		for range 2 {
			inner, err := lockNested(a, l, "k", reentrant)
			e.NoErr(err)
			leases = append(leases, inner)
		}
		a.Net.Forget()
		e.Consistently(e.Sec(8.5), "a holds the lock", func() bool { return l.Check() == nil })
		if n := len(a.Net.Calls(drivertest.Renew)); n > 4 {
			e.Errorf("%d renewals in three intervals, want at most 4", n)
		}
		for _, l := range leases {
			e.Unlock(l)
		}
		a.Net.Forget()
		e.Sleep(e.Sec(8.5))
		if cs := a.Net.Calls(); len(cs) != 0 {
			e.Errorf("%d requests after the last unlock: %+v", len(cs), cs)
		}
	})
}
