package backendtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// ManyHolders checks that a semaphore's requests take about as long among many holders as
// among few. It alternates between the semaphores, so that a busy machine slows them alike.
func ManyHolders(t *testing.T, p Place) {
	const rounds = 300
	sizes := []int{100, 1000, driver.MaxCapacity - 1}
	for _, n := range sizes {
		for held := 0; held < n; held += 100 {
			check(t, p.Backend.GrantPermits(t.Context(), "c", PermitOps(fmt.Sprint(n), int64(n*100+held), min(100, n-held), n+1)))
		}
		WantCount(t, p.Backend, fmt.Sprint(n), n)
	}
	s, times := sharingTest{t, p}, make(map[string][]time.Duration)
	for range rounds {
		for _, n := range sizes {
			measure := func(request string, f func()) {
				start, key := time.Now(), fmt.Sprint(request, n)
				f()
				times[key] = append(times[key], time.Since(start))
			}
			var h driver.Hold
			measure("acquire", func() { h = Take(t, p.Store, fmt.Sprint(n), 1, n+1) })
			measure("refusal", func() { s.busy(PermitRequest(h.Name, 1, n+1)) })
			measure("renewal", func() { check(t, s.renew(h)) })
			measure("release", func() { s.release(h) })
		}
	}
	for _, request := range []string{"acquire", "refusal", "renewal", "release"} {
		var medians []time.Duration
		for _, n := range sizes {
			medians = append(medians, slices.Sorted(slices.Values(times[fmt.Sprint(request, n)]))[rounds/2])
		}
		if t.Logf("%s among %v holders: %v", request, sizes, medians); slices.Max(medians) > 2*medians[0] {
			t.Errorf("the time of each %s grows with the number of holders", request)
		}
	}
}

// ManyWaiters checks that the time to serve a semaphore's queue grows about linearly.
func ManyWaiters(t *testing.T, clients ...*holdfast.Client) {
	const limit = 4
	perWaiter := func(n int) time.Duration {
		name := fmt.Sprint("queue of ", n)
		all, err := clients[0].Semaphore(name, limit, nil).Acquire(t.Context(), limit)
		check(t, err)
		var wg sync.WaitGroup
		for i := range n {
			wg.Go(func() {
				if err := clients[i%len(clients)].Semaphore(name, limit, nil).Do(t.Context(), 1, func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(3 * time.Second) // for the tickets
		start := time.Now()
		check(t, all.Unlock())
		wg.Wait()
		t.Logf("%d waiters were served in %v", n, time.Since(start))
		return time.Since(start) / time.Duration(n)
	}
	if few, many := perWaiter(100), perWaiter(1000); many > 4*few {
		t.Errorf("a turn takes %v among 100 waiters, but %v among 1000", few, many)
	}
}

// ExpiringPermits lets renewals, releases and repeated requests race with expiry in four
// goroutines for each store. The count must equal the permits of the holds throughout.
func ExpiringPermits(t *testing.T, p Place, stores ...driver.Store) {
	const capacity, ttl = 12, 100 * time.Millisecond
	const wrong = `SELECT COUNT(*) FROM holdfast_locks l WHERE permits > 12 OR permits <>
		(SELECT SUM(permits) FROM holdfast_locks_shared s WHERE s.name = l.name AND s.token >= l.shared_from)`
	names := []string{"expiring 0", "expiring 1"}
	for _, name := range names {
		Take(t, p.Store, name, 1, capacity) // keeps the count from starting again
	}
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	var grants atomic.Int64
	for _, s := range slices.Repeat(stores, 4) {
		wg.Go(func() {
			for ctx.Err() == nil {
				r := PermitRequest(names[rand.N(2)], 1+rand.N(3), capacity)
				r.TTL = ttl
				var duplicate sync.WaitGroup
				duplicate.Go(func() { _, _ = stores[rand.N(len(stores))].Try(t.Context(), r) })
				g, err := s.Try(t.Context(), r)
				duplicate.Wait()
				if err != nil {
					if !errors.As(err, new(*driver.Busy)) {
						t.Error(err)
					}
					time.Sleep(ttl / 10)
					continue
				}
				grants.Add(1)
				time.Sleep(ttl - rand.N(ttl/5))
				if rand.N(2) == 0 {
					s.Renew(t.Context(), []driver.Hold{g.Hold}, func(int, driver.Validity, error) {})
				}
				if _, err := s.Release(t.Context(), g.Hold); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for ; ctx.Err() == nil; time.Sleep(ttl) {
		if n := p.Exec(wrong); n != "0" {
			t.Errorf("%s counts are wrong", n)
			cancel()
		}
	}
	if wg.Wait(); grants.Load() < 20 {
		t.Errorf("only %d requests were granted", grants.Load())
	}
}
