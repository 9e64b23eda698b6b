//go:build unix

package promises

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Time spent waiting does not count against the new lease's TTL. A Mutex can be
// reused after being idle for longer than its TTL.
func TestB127WaitingDoesNotShortenLease(t *testing.T) {
	eachStore(t, waiting, (*site).CheckLeaseAfterWait)
	t.Run("grant arrives too late", func(t *testing.T) {
		inMemory(t, func(e *site) {
			a := e.Client()
			a.Net.Plan(func(c drivertest.Call) drivertest.Fault {
				if c.Method == drivertest.Try {
					return drivertest.Fault{After: e.Sec(10)}
				}
				return drivertest.Fault{}
			})
			_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: e.Sec(20), Patience: e.Sec(15)}).Lock(context.Background())
			e.WantErr(err, holdfast.ErrUnavailable)
			a.Net.Plan(nil)
			e.Eventually(e.Sec(4), "the grant is released in the background", func() bool { return !e.Held("k") })
			e.Consistently(e.Sec(30), "the lock stays free", func() bool { return !e.Held("k") })
		})
	})
}

// Client clocks do not affect who holds a lock, because TTLs are sent as durations.
func TestB125ClientClockSkewIsHarmless(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		a.Lock("k", e.TTL(10))
		r := driver.Request{ // from a client whose clock is an hour ahead
			Name: "k", Kind: driver.Mutex, Owner: "skewed:1", TTL: e.Sec(10), NotAfter: time.Now().Add(time.Hour),
		}
		before := e.Snapshot("k")
		if g, err := e.Direct().Try(context.Background(), r); err == nil {
			e.Errorf("a skewed client was granted %+v", g)
		}
		e.WantUnchanged("k", before)
	})
}
