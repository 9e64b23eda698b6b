//go:build soak

package etcdstore

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestManyFairCalls(t *testing.T) {
	calls := int64(1000)
	if testutil.Race { // each call reads the whole queue, which is slow under the detector
		calls = 250
	}
	f := newFixture(t)
	c := must(holdfast.New(f.s, nil))(t)
	defer c.Close(t.Context())
	tickets := func() int64 {
		time.Sleep(200 * time.Millisecond) // each count scans the queue, which slows the calls
		return must(f.raw.Get(t.Context(), f.s.prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))(t).Count
	}
	m := c.Mutex("a", &holdfast.MutexOptions{Fair: true, Wait: time.Minute})
	first, err := m.Lock(t.Context())
	check(t, err)
	var latest atomic.Int64
	var wg sync.WaitGroup
	for range calls {
		wg.Go(func() {
			l, err := m.Lock(t.Context())
			if err == nil {
				// Tokens are assigned on arrival.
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

func TestDeadWaitersExpireTogether(t *testing.T) {
	const ttl = 3 * time.Second
	f := newFixture(t)
	h := acquire(t, f.other, request("a"))
	for range 5 {
		r := queued("a")
		r.TTL = ttl
		wantBusy(t, f.s, r)
	}
	died := time.Now()
	release(t, f.other, h)
	check(t, must(mutex(newClient(t, f.other), "a").Lock(t.Context()))(t).Unlock())
	if d := time.Since(died); d > 2*ttl {
		t.Errorf("the waiters kept the lock for %v, want about %v", d, ttl)
	}
}
