package holdfasttest_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

var fair = &holdfast.MutexOptions{Fair: true, TTL: time.Hour}

// queueUp starts a Lock call, and returns when it has a result or waits.
func queueUp(ctx context.Context, c *holdfasttest.Client, o *holdfast.MutexOptions) <-chan *holdfast.Lease {
	granted := make(chan *holdfast.Lease, 1)
	go func() {
		if l, err := c.Mutex("a", o).Lock(ctx); err == nil {
			granted <- l
		}
	}()
	synctest.Wait()
	return granted
}

func TestPartitionedWaitersLoseTheirPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		held := <-queueUp(t.Context(), lab.Client(nil), fair)
		for range 5 {
			c := lab.Client(nil)
			queueUp(t.Context(), c, fair)
			c.Partition()
			time.Sleep(time.Second)
		}
		last := queueUp(t.Context(), lab.Client(nil), fair)
		start := time.Now()
		held.Unlock()
		(<-last).Unlock()
		if d, want := time.Since(start), 29*time.Second; d != want {
			t.Errorf("the lock was granted after %v, want %v", d, want)
		}
	})
}

func TestHandedOffLeaseEndsBeforeTheNextGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		o, c := &holdfast.MutexOptions{Fair: true}, lab.Client(nil)
		held := <-queueUp(t.Context(), lab.Client(nil), o)
		first, second := queueUp(t.Context(), c, o), queueUp(t.Context(), lab.Client(nil), o)
		time.Sleep(9 * time.Second)
		held.Unlock()
		l := <-first
		c.Partition()
		(<-second).Unlock()
		if l.Check() == nil {
			t.Error("the partitioned holder's lease outlasted its hold")
		}
	})
}
