package api

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Ten thousand holds need only a few goroutines and a few renewal requests.
func TestManyHolds(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.unlock(e.lock(a, "warm up", nil))
		synctest.Wait()
		before := e.goroutines()
		leases := make([]*holdfast.Lease, 10_000)
		for i := range leases {
			leases[i] = e.lock(a, fmt.Sprint("job:", i), nil)
		}
		synctest.Wait()
		if n := e.goroutines() - before; n > 20 {
			t.Errorf("10,000 holds have %d goroutines, want at most 20", n)
		}
		a.net.Forget()
		time.Sleep(35 * time.Second)
		batches := map[int]bool{}
		renewed := a.calls(drivertest.Renew)
		for _, c := range renewed {
			batches[c.N] = true
		}
		if len(renewed) != 30_000 || len(batches) > 30 {
			t.Errorf("got %d renewals in %d requests in 35 s, want 30,000 in at most 30", len(renewed), len(batches))
		}
		for _, l := range leases {
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
			e.unlock(l)
		}
	})
}

// Renewals of holds that were acquired at different times converge into a few
// batches.
func TestRenewalsAreBatched(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		leases := make([]*holdfast.Lease, 1000)
		for i := range leases {
			leases[i] = e.lock(a, fmt.Sprint("job:", i), nil)
			time.Sleep(10 * time.Millisecond) // 10 s in total, which is one renewal interval
		}
		time.Sleep(time.Minute)
		a.net.Forget()
		time.Sleep(time.Minute)
		requests := map[int]bool{}
		for _, c := range a.calls(drivertest.Renew) {
			requests[c.N] = true
		}
		if n := len(requests); n < 6 || n > 24 {
			t.Errorf("got %d renewal requests in a minute, want one to four every 10 s", n)
		}
		for _, l := range leases {
			e.unlock(l) // fails if the lease was lost
		}
	})
}

// Locking and unlocking leaves nothing behind in the client.
func TestLockUnlockLeavesNoState(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.unlock(e.lock(a, "warm up", nil))
		synctest.Wait()
		before := e.goroutines()
		for i := range 10_000 {
			l := e.lock(a, fmt.Sprint("order:", i), nil)
			e.unlock(l)
		}
		synctest.Wait()
		if n := e.goroutines() - before; n > 0 {
			t.Errorf("%d goroutines leaked", n)
		}
		if queuesOf(a.Client) > 0 || holdsOf(a.Client) > 0 || pendingReleases(a.Client) > 0 {
			t.Errorf("leftover state: %d queues, %d holds, %d background releases", queuesOf(a.Client), holdsOf(a.Client), pendingReleases(a.Client))
		}
	})
}

// An uncontended acquire and release take one request each.
func TestRequestsPerLock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.unlock(e.lock(a, "k", nil))
		a.net.Forget()
		e.unlock(e.lock(a, "k", nil))
		err := a.Mutex("k", nil).Do(e.Context(), func(context.Context, *holdfast.Lease) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		if calls := a.net.Calls(); len(calls) != 4 {
			t.Errorf("two locks and unlocks made %d requests, want 4: %v", len(calls), calls)
		}
	})
}
