package kvstore_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
)

func TestRequestsPerCycle(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		links := []*kvmem.Link{s.Link(ms), s.Link(ms)}
		clients := []*holdfast.Client{links[0].Client(t), links[1].Client(t)}
		var got []int64
		for _, i := range []int{0, 0, 0, 1, 0, 1, 0, 1, 1, 1} {
			must(t, clients[i].Mutex("x", nil).Do(t.Context(), nothing))
			got = append(got, links[i].Requests())
			time.Sleep(time.Second)
		}
		// A client wastes one write before it knows that it shares the name.
		if want := []int64{3, 2, 2, 3, 4, 4, 3, 3, 3, 2}; !slices.Equal(got, want) {
			t.Errorf("the cycles took %v requests, want %v", got, want)
		}
	})
}

func TestRequestsOfIdleHolderAndWaiter(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		holder, waiter := s.Link(ms), s.Link(ms)
		lease := lock(t, holder.Client(t), nil)
		holder.Requests()
		time.Sleep(61 * time.Second)
		if free(t, waiter); holder.Requests() != 6 || waiter.Puts.Load() != 0 {
			t.Error("a renewal took several requests, or a busy TryLock wrote")
		}
		reads, late := int64(130), 1510*ms
		if s.Watches {
			reads, late = 30, 5*ms
		}
		time.AfterFunc(95*time.Second, func() { _ = lease.Unlock() })
		takes(t, 95*time.Second, 95*time.Second+late, func() { lock(t, waiter.Client(t), nil) })
		if waiter.Gets.Load() > reads || waiter.Puts.Load() > 12 || waiter.WatchCalls.Load() > 1 {
			t.Errorf("the waiter sent %d reads, %d writes and %d watches", waiter.Gets.Load(), waiter.Puts.Load(), waiter.WatchCalls.Load())
		}
	})
}

func TestWaiterPollsIfItMayNotWatch(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		lease, l := lock(t, s.Link(0).Client(t), nil), s.Link(0)
		l.WatchError = driver.ErrRefused
		time.AfterFunc(21*time.Second, func() { _ = lease.Unlock() })
		takes(t, 21*time.Second, 22500*ms, func() { lock(t, l.Client(t), nil) })
		if n := l.WatchCalls.Load(); n != 1 {
			t.Errorf("%d watches were refused", n)
		}
	})
}

func TestRepeatedListingReadsOnlyChangedRecords(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		c, l := s.Link(0).Client(t), s.Link(0)
		for i := range 20 {
			must(t, c.Mutex(fmt.Sprint(i), nil).Do(t.Context(), nothing))
		}
		console := l.Client(t)
		for held, reads := range []int64{20, 1} {
			hs, err := console.Holders(t.Context())
			if n := l.Requests(); err != nil || len(hs) != held || n != reads {
				t.Errorf("Holders returned %d holds and %v after %d reads", len(hs), err, n)
			}
			if held == 0 {
				lock(t, c, nil)
			}
		}
	})
}
