//go:build soak

package zkstore

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestManyFairCalls(t *testing.T) {
	const calls = 1000
	p := newPlace(t)
	c, err := holdfast.Open(t.Context(), p.url, nil)
	check(t, err)
	defer c.Close(t.Context())
	tickets := func() int { return len(p.children("a")) / 2 }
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

func TestManyReaders(t *testing.T) {
	const readers = 1000
	p := newPlace(t)
	c, other := openClient(t, p.url), openClient(t, p.url)
	writer, err := other.RWMutex("a", nil).Lock(t.Context())
	check(t, err)
	rw, leases := c.RWMutex("a", &holdfast.RWMutexOptions{Wait: testutil.Timeout}), make([]*holdfast.Lease, readers)
	var wg sync.WaitGroup
	for i := range leases {
		wg.Go(func() {
			var err error
			if leases[i], err = rw.RLock(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	p.awaitChildren("a", 2*(readers+1))
	check(t, writer.Downgrade(t.Context()))
	wg.Wait()
	if hs, err := c.HoldersOf(t.Context(), "a"); len(hs) != readers+1 {
		t.Fatalf("HoldersOf returned %d holders, %v", len(hs), err)
	}
	for _, l := range append(leases, writer) {
		check(t, l.Unlock())
	}
	p.awaitChildren("a", 0)
}

func TestDeadWaitersExpireTogether(t *testing.T) {
	const timeout = 4 * time.Second
	p := newPlace(t)
	c := openClient(t, p.url)
	l := c.lock("a")
	link, url := p.link()
	for range 5 {
		busy(t, openStore(t, url+"?session_timeout="+timeout.String()), request("a"))
	}
	link.Refuse()
	link.Reset()
	died := time.Now()
	check(t, l.Unlock())
	c.lock("a")
	if d := time.Since(died); d > 2*timeout {
		t.Errorf("the waiters kept the lock for %v, want about %v", d, timeout)
	}
}
