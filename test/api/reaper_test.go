package api

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

type bulkStore struct{ driver.Store }

func (s bulkStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Batches = true
	return p
}

// abandonGrants makes n calls whose grants arrive just after they have given up.
func (e *env) abandonGrants(c *client, n int, roundTrip time.Duration) {
	c.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: roundTrip} })
	ctx, cancel := context.WithTimeout(e.Context(), roundTrip/2)
	defer cancel()
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() {
			_, err := c.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: time.Hour}).Lock(ctx)
			e.wantErr(err, context.DeadlineExceeded)
		})
	}
	calls.Wait()
}

func TestOnlyAStoreThatBatchesGetsManyReleasesAtOnce(t *testing.T) {
	for batches, want := range map[bool]int{false: 8, true: 300} {
		inBubble(t, func(e *env) {
			var s driver.Store = e.srv.Store()
			if batches {
				s = bulkStore{s}
			}
			c := e.openOn(s, nil)
			e.abandonGrants(c, 300, 50*time.Millisecond)
			time.Sleep(50 * time.Millisecond)
			if n := len(c.calls(drivertest.Release)); n != want {
				e.Errorf("%d releases are in flight, want %d", n, want)
			}
		})
	}
}

func TestCloseGivesUpOnASilentStore(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		c.net.Partition(nil)
		e.abandonGrants(c, 100, time.Second)
		start := time.Now()
		e.noErr(c.Close(context.Background()))
		if took := time.Since(start); took > 6*time.Second {
			e.Errorf("Close took %v, more than two timeouts", took)
		}
	})
}

func TestCloseFinishesALongBacklogOnASlowStore(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		e.abandonGrants(c, 100, 2*time.Second)
		e.noErr(c.Close(context.Background()))
		for i := range 100 {
			if !e.free(fmt.Sprint(i)) {
				e.Fatalf("lock %d is still held", i)
			}
		}
	})
}

// lateStore runs a request however late it arrives.
type lateStore struct{ driver.Store }

func (s lateStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Weak = append(p.Weak, driver.LateDuplicates)
	return p
}

func (s lateStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.NotAfter = time.Time{}
	return s.Store.Try(ctx, r)
}

func TestRequestThatFollowsItsReleaseAfterAStallIsReleased(t *testing.T) {
	// The first release is sent after 3 s, and times out after 6 s.
	for _, stall := range []time.Duration{4 * time.Second, 9 * time.Second} {
		inBubble(t, func(e *env) {
			c := e.openOn(lateStore{e.srv.Store()}, nil)
			e.unlock(e.lock(c, "contact", nil))
			start := time.Now()
			c.net.Plan(func(call drivertest.Call) drivertest.Fault {
				left := max(0, stall-time.Since(start))
				if call.Method == drivertest.Try {
					left += 100 * time.Millisecond
				}
				return drivertest.Fault{Before: left}
			})
			_, err := c.Mutex("k", &holdfast.MutexOptions{Patience: -1}).TryLock(e.Context())
			e.wantErr(err, holdfast.ErrUnavailable)
			e.sleepTo(start, stall+3*time.Second)
			if !e.free("k") {
				e.Errorf("the lock is held 3 s after a stall of %v", stall)
			}
		})
	}
}

func TestCanceledCallCostsNoMoreReleasesOnAStoreThatAcceptsLateRequests(t *testing.T) {
	releases := func(wrap func(driver.Store) driver.Store) (n int) {
		inBubble(t, func(e *env) {
			c := e.openOn(wrap(e.srv.Store()), nil)
			e.unlock(e.lock(c, "contact", nil)) // After a reply, a cancellation aborts the request.
			e.abandonGrants(c, 1, 50*time.Millisecond)
			time.Sleep(time.Minute)
			n = len(c.calls(drivertest.Release))
		})
		return n
	}
	want := releases(func(s driver.Store) driver.Store { return s })
	if got := releases(func(s driver.Store) driver.Store { return lateStore{s} }); got != want {
		t.Errorf("got %d releases, want %d", got, want)
	}
}
