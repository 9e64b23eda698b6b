//go:build unix

package promises

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// rw returns the lock "k" with a TTL of n seconds.
func (e *site) rw(c *scenario.Client, n float64) *holdfast.RWMutex {
	return c.RWMutex("k", &holdfast.RWMutexOptions{TTL: e.Sec(n)})
}

func TestB023NestedReaderKeepsWriteLock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needKind(driver.Read)
		a, b, ctx := e.Client(), e.Client(), context.Background()
		write := e.Granted(e.rw(a, 10).Lock(ctx))
		e.Unlock(e.Granted(e.rw(a, 10).RLock(write.Context())))
		_, err := e.rw(b, 10).TryLock(ctx)
		e.WantErr(err, holdfast.ErrHeld)
		_, err = e.rw(b, 10).TryRLock(ctx)
		e.WantErr(err, holdfast.ErrHeld)
		e.Unlock(write)
	})
}

func TestB065DeadReaderExpires(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needKind(driver.Read)
		a, b, w, ctx := e.Client(), e.Client(), e.Client(), context.Background()
		dead := e.Granted(e.rw(a, 3).RLock(ctx))
		a.Net.Partition(driver.ErrUnavailable)
		live := e.Granted(e.rw(b, 3).RLock(ctx))
		e.Sleep(e.Sec(5))
		e.Unlock(live)
		e.Unlock(e.Granted(e.rw(w, 3).TryLock(ctx)))
		a.Net.Heal()
		e.WantErr(dead.Unlock(), holdfast.ErrLost)
	})
}

func TestB095NestedReadersLeaveNoRenewal(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needKind(driver.Read)
		a, ctx := e.Client(), context.Background()
		var leases []*holdfast.Lease
		for range 3 {
			l := e.Granted(e.rw(a, 3).RLock(ctx))
			leases, ctx = append(leases, l), l.Context()
		}
		for _, l := range leases {
			e.Unlock(l)
		}
		a.Net.Forget()
		e.Consistently(e.Sec(3), "no request is sent", func() bool {
			return len(a.Net.Calls(drivertest.Try, drivertest.Renew)) == 0 && !e.Held("k")
		})
	})
}
