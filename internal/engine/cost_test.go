package engine_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Ten thousand held locks cost a handful of goroutines, and their renewals a
// handful of requests.
func TestManyHolds(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		w.unlock(w.lock(a, "warm up", nil))
		synctest.Wait()
		before := w.goroutines()
		leases := make([]*holdfast.Lease, 10_000)
		for i := range leases {
			leases[i] = w.lock(a, fmt.Sprint("job:", i), nil)
		}
		synctest.Wait()
		if n := w.goroutines() - before; n > 20 {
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
			t.Errorf("35 s took %d renewals in %d requests, want 30,000 in a few", len(renewed), len(batches))
		}
		for _, l := range leases {
			if err := l.Check(); err != nil {
				t.Fatal(err)
			}
			w.unlock(l)
		}
	})
}

// Holds that were taken one after the other are renewed together before long.
func TestRenewalsGather(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		leases := make([]*holdfast.Lease, 1000)
		for i := range leases {
			leases[i] = w.lock(a, fmt.Sprint("job:", i), nil)
			time.Sleep(10 * time.Millisecond) // 10 s in all, the time between two renewals
		}
		time.Sleep(time.Minute)
		a.net.Forget()
		time.Sleep(time.Minute)
		requests := map[int]bool{}
		for _, c := range a.calls(drivertest.Renew) {
			requests[c.N] = true
		}
		if n := len(requests); n < 6 || n > 24 {
			t.Errorf("a minute took %d requests, want one to four every 10 s", n)
		}
		for _, l := range leases {
			w.unlock(l) // none was lost
		}
	})
}

// Locking and unlocking leaves nothing behind in the client.
func TestNothingPiles(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		w.unlock(w.lock(a, "warm up", nil))
		synctest.Wait()
		before := w.goroutines()
		for i := range 10_000 {
			l := w.lock(a, fmt.Sprint("order:", i), nil)
			w.unlock(l)
		}
		synctest.Wait()
		if n := w.goroutines() - before; n > 0 {
			t.Errorf("%d goroutines more than before", n)
		}
		if engineOf(a.Client).Queues() > 0 || engineOf(a.Client).Holds() > 0 || engineOf(a.Client).PendingReleases() > 0 {
			t.Errorf("left: %d queues, %d holds, %d give-backs", engineOf(a.Client).Queues(), engineOf(a.Client).Holds(), engineOf(a.Client).PendingReleases())
		}
	})
}

// An uncontended lock and unlock is one request each.
func TestRequestsPerLock(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		w.unlock(w.lock(a, "k", nil))
		a.net.Forget()
		w.unlock(w.lock(a, "k", nil))
		err := a.Mutex("k", nil).Do(w.Context(), func(context.Context, *holdfast.Lease) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		if calls := a.net.Calls(); len(calls) != 4 {
			t.Errorf("two locks and unlocks made %d requests, want 4: %v", len(calls), calls)
		}
	})
}
