//go:build soak

package etcdstore

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyPermitHolders(t *testing.T) {
	f := fixtureOn(t, etcdtest.Shared(t))
	fill := func(holders int) storetest.Semaphore {
		return storetest.Fill(t, f.s, holders, func() driver.Request {
			r := permits(1, driver.MaxCapacity)
			r.Name, r.TTL = fmt.Sprint(holders), longTTL
			return r
		})
	}
	storetest.ManyPermitHolders(t, 200, 3, fill(100), fill(1000))
}

// requests returns the number of requests that have read or written keys or read a lease.
func (f *fixture) requests() int {
	return f.count("Txn") + f.count("Range") + f.count("LeaseTimeToLive")
}

func TestManyWaitersForPermits(t *testing.T) {
	sizes := []int{250, 1000}
	if testutil.Race { // each call reads the whole queue, which is slow under the detector
		sizes = sizes[:1]
	}
	for _, waiters := range sizes {
		for _, clients := range []int{1, 10, waiters} {
			t.Run(fmt.Sprintf("%d in %d clients", waiters, clients), func(t *testing.T) { drainPermitQueue(t, waiters, clients) })
		}
	}
}

func drainPermitQueue(t *testing.T, waiters, clients int) {
	f := fixtureOn(t, etcdtest.Shared(t))
	_, events := f.countWatches()
	q := storetest.PermitQueue{Name: "a", Limit: 3, Holder: newClient(t, f.other), Waiters: waiters, Wait: 2 * time.Minute}
	for range clients {
		s := must(NewStore(f.observed, &Options{Prefix: f.s.prefix, Client: *patient}))(t)
		q.Clients = append(q.Clients, newClient(t, s))
	}
	serve := q.Start(t, func(started int) {
		if started%50 == 0 {
			testutil.Eventually(t, "the calls have tickets", func() bool { return f.countKeysOnly() == started+1 })
		}
	})
	time.Sleep(2 * time.Second)
	before := f.requests()
	time.Sleep(pollInterval)
	idle := f.requests() - before
	if idle > 10*clients+waiters/20 {
		t.Errorf("the waiters sent %d requests in %v", idle, pollInterval)
	}
	before = f.requests()
	took := serve()
	sent := f.requests() - before
	t.Logf("%d requests per poll; served in %v with %d requests and %d events", idle, took, sent, events.Load())
	if sent > 12*waiters || int(events.Load()) > 25*waiters {
		t.Error("the requests or events per waiter grow with the queue")
	}
	wantEqual(t, "keys", f.keys(), 0)
}
