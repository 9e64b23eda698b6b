package storetest

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// ManyFairCalls queues fair calls for the mutex "a", and checks that they get it in the order
// of their tokens and leave no ticket behind. tickets counts the store's tickets, including
// that of the holder.
func ManyFairCalls(t *testing.T, c *holdfast.Client, calls int, tickets func() int) {
	m := c.Mutex("a", &holdfast.MutexOptions{Fair: true, Wait: testutil.Timeout})
	first, err := m.Lock(t.Context())
	check(t, err)
	var latest atomic.Int64
	var wg sync.WaitGroup
	for range calls {
		wg.Go(func() {
			l, err := m.Lock(t.Context())
			if err == nil {
				if previous := latest.Swap(l.Token()); previous >= l.Token() {
					t.Errorf("token %d was granted after %d", l.Token(), previous)
				}
				err = l.Unlock()
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	testutil.Eventually(t, "all calls have tickets", func() bool { return tickets() == calls+1 })
	check(t, first.Unlock())
	wg.Wait()
	if n := tickets(); n > 0 {
		t.Errorf("%d tickets were left behind", n)
	}
}

// StartReaders starts n calls of RLock. granted waits until all of them hold the lock, and
// returns their leases.
func StartReaders(t *testing.T, c *holdfast.Client, name string, n int) (granted func() []*holdfast.Lease) {
	rw := c.RWMutex(name, &holdfast.RWMutexOptions{Wait: testutil.Timeout})
	leases, errs := make([]*holdfast.Lease, n), make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { leases[i], errs[i] = rw.RLock(t.Context()) })
	}
	return func() []*holdfast.Lease {
		t.Helper()
		wg.Wait()
		for _, err := range errs {
			check(t, err)
		}
		return leases
	}
}
