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
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestManyFairCalls(t *testing.T) {
	calls := int64(1000)
	if testutil.Race { // each call reads the whole queue, which is slow under the detector
		calls = 250
	}
	f := newFixture(t).withRealTickets()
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
	f := newFixture(t).withRealTickets()
	h := acquire(t, f.other, request("a"))
	for range 5 {
		wantBusy(t, f.s, queued("a"))
	}
	f.s.etcd.Close()
	died := time.Now()
	release(t, f.other, h)
	check(t, must(mutex(newClient(t, f.other), "a").Lock(t.Context()))(t).Unlock())
	if d := time.Since(died); d > maxTicketTTL+time.Second {
		t.Errorf("the waiters kept the lock for %v, want about %v", d, maxTicketTTL)
	}
}

// A waiter keeps its place on a slow link, and loses it once it gets no replies.
func TestWaiterOnBadLink(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{})
	link, url := servertest.NewLink(t, server.Addr()), server.URL(t)
	slow, other := openClient(t, link.URL(url)), openStore(t, url)
	acquire(t, other, request("a"))
	tickets := func() []entry { return must(other.readQueue(t.Context(), "a"))(t).entries[1:] }
	link.Delay(400 * time.Millisecond)
	done := background(func() error { return errorOf(mutex(slow, "a").Lock(t.Context())) })
	testutil.Eventually(t, "the waiter has a ticket", func() bool { return len(tickets()) == 1 })
	place := tickets()[0].CreateRevision
	time.Sleep(2 * maxTicketTTL)
	if ts := tickets(); len(ts) != 1 || ts[0].CreateRevision != place {
		t.Fatal("the waiter has lost its place")
	}

	link.Delay(0)
	link.DropReplies()
	time.Sleep(maxTicketTTL + 2*time.Second)
	wantEqual(t, "tickets of a waiter that gets no replies", len(tickets()), 0)
	link.Heal()
	link.Reset()
	testutil.Eventually(t, "the waiter queues again", func() bool { return len(tickets()) == 1 })
	wantEqual(t, "ended waits", len(done), 0)
}
