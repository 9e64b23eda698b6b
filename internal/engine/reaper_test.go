package engine_test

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
