//go:build unix

package cases_test

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// eachReadWriteStore is like eachStore for the stores and layouts with read-write locks.
func eachReadWriteStore(t *testing.T, f func(e *env)) {
	t.Helper()
	eachFairStore(t, func(e *env) {
		if !e.direct.Profile().Supports(driver.Read) {
			e.Skip("not applicable: the layout has no read-write locks")
		}
		f(e)
	})
}

// rw returns the lock "k" with a TTL of n seconds.
func (e *env) rw(c *client, n float64) *holdfast.RWMutex {
	return c.RWMutex("k", &holdfast.RWMutexOptions{TTL: e.sec(n)})
}

// granted returns the lease of a call that has to succeed.
func (e *env) granted(l *holdfast.Lease, err error) *holdfast.Lease {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
	return l
}

func TestB023NestedReaderKeepsWriteLock(t *testing.T) {
	eachReadWriteStore(t, func(e *env) {
		a, b, ctx := e.client(), e.client(), context.Background()
		write := e.granted(e.rw(a, 10).Lock(ctx))
		e.unlock(e.granted(e.rw(a, 10).RLock(write.Context())))
		_, err := e.rw(b, 10).TryLock(ctx)
		e.wantErr(err, holdfast.ErrHeld)
		_, err = e.rw(b, 10).TryRLock(ctx)
		e.wantErr(err, holdfast.ErrHeld)
		e.unlock(write)
	})
}

func TestB065DeadReaderExpires(t *testing.T) {
	eachReadWriteStore(t, func(e *env) {
		a, b, w, ctx := e.client(), e.client(), e.client(), context.Background()
		dead := e.granted(e.rw(a, 3).RLock(ctx))
		a.net.Partition(driver.ErrUnavailable)
		live := e.granted(e.rw(b, 3).RLock(ctx))
		e.sleep(e.sec(5))
		e.unlock(live)
		e.unlock(e.granted(e.rw(w, 3).TryLock(ctx)))
		a.net.Heal()
		e.wantErr(dead.Unlock(), holdfast.ErrLost)
	})
}

func TestB095NestedReadersLeaveNoRenewal(t *testing.T) {
	eachReadWriteStore(t, func(e *env) {
		a, ctx := e.client(), context.Background()
		var leases []*holdfast.Lease
		for range 3 {
			l := e.granted(e.rw(a, 3).RLock(ctx))
			leases, ctx = append(leases, l), l.Context()
		}
		for _, l := range leases {
			e.unlock(l)
		}
		a.net.Forget()
		e.consistently(e.sec(3), "no request is sent", func() bool {
			return len(a.net.Calls(drivertest.Try, drivertest.Renew)) == 0 && !e.held("k")
		})
	})
}
