//go:build soak

package etcdstore

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
)

func TestManyPermitHolders(t *testing.T) {
	f := fixtureOn(t, etcdtest.Shared(t))
	permit := func(holders int) driver.Request {
		r := permits(1, driver.MaxCapacity)
		r.Name, r.TTL = fmt.Sprint(holders), longTTL
		return r
	}
	sizes := []int{100, 1000}
	for _, holders := range sizes {
		for range holders {
			acquire(t, f.s, permit(holders))
		}
	}
	times := map[string][]time.Duration{}
	for i := range 400 { // The sizes alternate, so that other load affects both.
		holders := sizes[i%2]
		measure := func(step string, do func()) {
			start, key := time.Now(), fmt.Sprint(step, holders)
			do()
			times[key] = append(times[key], time.Since(start))
		}
		var h driver.Hold
		measure("acquire", func() { h = acquire(t, f.s, permit(holders)) })
		measure("renew", func() { check(t, renew(t.Context(), f.s, h)) })
		measure("release", func() { release(t, f.s, h) })
	}
	median := func(key string) time.Duration { return slices.Sorted(slices.Values(times[key]))[len(times[key])/2] }
	for _, step := range []string{"acquire", "renew", "release"} {
		few, many := median(step+"100"), median(step+"1000")
		if t.Logf("%s: %v among 100 holders, %v among 1,000", step, few, many); many > 3*few {
			t.Errorf("%s is too slow among 1,000 holders", step)
		}
	}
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
	const limit = 3
	f := fixtureOn(t, etcdtest.Shared(t))
	_, events := f.countWatches()
	var sems []*holdfast.Semaphore
	for range clients {
		s := must(NewStore(f.observed, &Options{Prefix: f.s.prefix, Client: *patient}))(t)
		sems = append(sems, newClient(t, s).Semaphore("a", limit, &holdfast.SemaphoreOptions{Wait: 2 * time.Minute}))
	}
	all := permits(limit, limit)
	all.TTL = longTTL
	h := acquire(t, f.other, all)
	var inside atomic.Int32
	var wg sync.WaitGroup
	for i := range waiters {
		wg.Go(func() {
			l, err := sems[i%clients].Acquire(t.Context(), 1)
			if err == nil {
				if n := inside.Add(1); n > limit {
					t.Errorf("%d permits are held", n)
				}
				inside.Add(-1)
				err = l.Unlock()
			}
			if err != nil {
				t.Error(err)
			}
		})
		if i%50 == 49 {
			testutil.Eventually(t, "the calls have tickets", func() bool {
				return must(f.raw.Get(t.Context(), f.s.prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))(t).Count == int64(i+2)
			})
		}
	}
	time.Sleep(2 * time.Second)
	requests := func() int { return f.count("Txn") + f.count("Range") + f.count("LeaseTimeToLive") }
	before := requests()
	time.Sleep(pollInterval)
	idle := requests() - before
	if idle > 10*clients+waiters/20 {
		t.Errorf("the waiters sent %d requests in %v", idle, pollInterval)
	}
	start, before := time.Now(), requests()
	release(t, f.other, h)
	wg.Wait()
	sent := requests() - before
	t.Logf("%d requests per poll; served in %v with %d requests and %d events", idle, time.Since(start), sent, events.Load())
	if sent > 12*waiters || int(events.Load()) > 25*waiters {
		t.Error("the requests or events per waiter grow with the queue")
	}
	wantEqual(t, "keys", f.keys(), 0)
}
