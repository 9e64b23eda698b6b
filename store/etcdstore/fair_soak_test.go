//go:build soak

package etcdstore

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyFairCalls(t *testing.T) {
	calls := 1000
	if testutil.Race { // each call reads the whole queue, which is slow under the detector
		calls = 250
	}
	// The queue takes ten seconds of processor time, so beside other tests its calls would time out.
	f := fixtureOn(t, etcdtest.Shared(t)).withRealTickets()
	c := must(holdfast.New(f.s, nil))(t)
	defer c.Close(t.Context())
	storetest.ManyFairCalls(t, c, calls, func() int {
		time.Sleep(200 * time.Millisecond) // each count scans the queue, which slows the calls
		return f.countKeysOnly()
	})
}

// countKeysOnly is like keys, but does not fetch them.
func (f *fixture) countKeysOnly() int {
	return int(must(f.raw.Get(f.t.Context(), f.s.prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))(f.t).Count)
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
