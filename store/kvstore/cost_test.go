package kvstore_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

func TestRequestsPerCycle(t *testing.T) {
	onServers(t, func(t *testing.T, s *server) {
		links := []*link{s.link(ms), s.link(ms)}
		clients := []*holdfast.Client{links[0].client(t), links[1].client(t)}
		var got []int64
		for _, i := range []int{0, 0, 0, 1, 0, 1, 0, 1, 1, 1} {
			must(t, clients[i].Mutex("x", nil).Do(t.Context(), nothing))
			got = append(got, links[i].requests())
			time.Sleep(time.Second)
		}
		// A client wastes one write before it knows that it shares the name.
		if want := []int64{3, 2, 2, 3, 4, 4, 3, 3, 3, 2}; !slices.Equal(got, want) {
			t.Errorf("the cycles took %v requests, want %v", got, want)
		}
	})
}

func TestRequestsOfIdleHolderAndWaiter(t *testing.T) {
	onServers(t, func(t *testing.T, s *server) {
		holder, waiter := s.link(ms), s.link(ms)
		lease := lock(t, holder.client(t), nil)
		holder.requests()
		time.Sleep(61 * time.Second)
		if free(t, waiter); holder.requests() != 6 || waiter.puts.Load() != 0 {
			t.Error("a renewal took several requests, or a busy TryLock wrote")
		}
		reads, late := int64(130), 1510*ms
		if s.watches {
			reads, late = 30, 5*ms
		}
		time.AfterFunc(95*time.Second, func() { _ = lease.Unlock() })
		takes(t, 95*time.Second, 95*time.Second+late, func() { lock(t, waiter.client(t), nil) })
		if waiter.gets.Load() > reads || waiter.puts.Load() > 12 || waiter.watchCalls.Load() > 1 {
			t.Errorf("the waiter sent %d reads, %d writes and %d watches", waiter.gets.Load(), waiter.puts.Load(), waiter.watchCalls.Load())
		}
	})
}

func TestWaiterPollsIfItMayNotWatch(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		lease, l := lock(t, s.link(0).client(t), nil), s.link(0)
		l.watchError = driver.ErrRefused
		time.AfterFunc(21*time.Second, func() { _ = lease.Unlock() })
		takes(t, 21*time.Second, 22500*ms, func() { lock(t, l.client(t), nil) })
		if n := l.watchCalls.Load(); n != 1 {
			t.Errorf("%d watches were refused", n)
		}
	})
}

func TestRepeatedListingReadsOnlyChangedRecords(t *testing.T) {
	on(t, polled, func(t *testing.T, s *server) {
		c, l := s.link(0).client(t), s.link(0)
		for i := range 20 {
			must(t, c.Mutex(fmt.Sprint(i), nil).Do(t.Context(), nothing))
		}
		console := l.client(t)
		for held, reads := range []int64{20, 1} {
			hs, err := console.Holders(t.Context())
			if n := l.requests(); err != nil || len(hs) != held || n != reads {
				t.Errorf("Holders returned %d holds and %v after %d reads", len(hs), err, n)
			}
			if held == 0 {
				lock(t, c, nil)
			}
		}
	})
}
