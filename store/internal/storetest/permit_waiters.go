package storetest

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A PermitQueue describes calls that each wait for one permit, behind a holder of all permits.
type PermitQueue struct {
	Name    string
	Limit   int
	Waiters int
	Wait    time.Duration      // the wait limit of each call
	Clients []*holdfast.Client // share the calls evenly
	Holder  *holdfast.Client   // defaults to the first of Clients
}

// Start acquires all permits and starts the calls. After each, it calls pace, if that is not
// nil, with the number started so far. serve releases the permits, and returns the time until
// every call has acquired and released its own.
func (q PermitQueue) Start(t *testing.T, pace func(started int)) (serve func() time.Duration) {
	// The TTL is long so that no renewal is among the requests that a test counts.
	holder := cmp.Or(q.Holder, q.Clients[0]).Semaphore(q.Name, q.Limit, &holdfast.SemaphoreOptions{TTL: 10 * time.Minute})
	all, err := holder.Acquire(t.Context(), q.Limit)
	check(t, err)
	var held atomic.Int64
	var wg sync.WaitGroup
	for i := range q.Waiters {
		s := q.Clients[i%len(q.Clients)].Semaphore(q.Name, q.Limit, &holdfast.SemaphoreOptions{Wait: q.Wait})
		wg.Go(func() {
			l, err := s.Acquire(t.Context(), 1)
			if err == nil {
				if n := held.Add(1); n > int64(q.Limit) {
					t.Errorf("%d permits are held", n)
				}
				held.Add(-1)
				err = l.Unlock()
			}
			if err != nil {
				t.Error(err)
			}
		})
		if pace != nil {
			pace(i + 1)
		}
	}
	return func() time.Duration {
		start := time.Now()
		check(t, all.Unlock())
		wg.Wait()
		return time.Since(start)
	}
}

// ManyPermitWaiters checks that the time to serve a semaphore's queue grows about linearly.
func ManyPermitWaiters(t *testing.T, clients ...*holdfast.Client) {
	perWaiter := func(n int) time.Duration {
		serve := PermitQueue{Name: fmt.Sprint("queue of ", n), Limit: 4, Waiters: n, Clients: clients}.Start(t, nil)
		time.Sleep(3 * time.Second) // for the tickets
		took := serve()
		t.Logf("%d waiters were served in %v", n, took)
		return took / time.Duration(n)
	}
	if few, many := perWaiter(100), perWaiter(1000); many > 4*few {
		t.Errorf("a turn takes %v among 100 waiters, but %v among 1000", few, many)
	}
}
