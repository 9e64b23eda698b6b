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

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// ManyHolders runs [storetest.ManyPermitHolders] on semaphores with one free permit, up to the
// largest. It fills them through the backend, which is faster than the store.
func ManyHolders(t *testing.T, p Place) {
	var semaphores []storetest.Semaphore
	for _, n := range []int{100, 1000, driver.MaxCapacity - 1} {
		name := fmt.Sprint(n)
		for held := 0; held < n; held += 100 {
			check(t, p.Backend.GrantPermits(t.Context(), "c", PermitOps(name, int64(n*100+held), min(100, n-held), n+1)))
		}
		WantCount(t, p.Backend, name, n)
		request := func() driver.Request { return PermitRequest(name, 1, n+1) }
		semaphores = append(semaphores, storetest.Semaphore{Store: p.Store, Holders: n, Request: request})
	}
	storetest.ManyPermitHolders(t, 300, 2, semaphores...)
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
