//go:build unix

package cases_test

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// eachFairStore is like eachStore without the quorum, which has no queue.
func eachFairStore(t *testing.T, f func(e *env)) {
	t.Helper()
	t.Parallel()
	inMemory(t, f)
	inSQLite(t, "sqlite", f)
	inRedis(t, "redis", f)
}

func fair(o *holdfast.MutexOptions) *holdfast.MutexOptions {
	o.Fair = true
	return o
}

// The ticket of a canceled waiter expires if the store stays unreachable.
func TestB081FairTicketExpires(t *testing.T) {
	eachFairStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		la := a.lock("k", fair(e.ttl(30)))
		ctx, cancel := context.WithCancel(context.Background())
		p := b.startWaiter(ctx, "k", fair(e.ttl(3)))
		next := c.startWaiter(context.Background(), "k", fair(e.ttl(30)))
		b.net.Partition(driver.ErrUnavailable)
		cancel()
		_, err := p.result(e.sec(1))
		e.wantErr(err, context.Canceled)
		e.unlock(la)
		e.unlock(next.acquired(e.sec(3)))
	})
}

// A fair call that timed out leaves no ticket, even if the reply to it was lost.
func TestB083FairTimeoutLeavesNoTicket(t *testing.T) {
	eachFairStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		for _, fault := range []drivertest.Fault{{}, {LoseReply: true, Err: driver.ErrUnknown}} {
			la := a.lock("k", fair(e.ttl(30)))
			b.net.Next(drivertest.Try, fault)
			_, err := b.Mutex("k", fair(e.ttlTimeout(30, 1))).Lock(context.Background())
			e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
			e.waitNoWaiters("k")
			e.unlock(la)
			for _, next := range []*client{c, b} {
				e.unlock(next.startLock(context.Background(), "k", fair(e.ttlWait(30, 2))).acquired(e.sec(1)))
			}
		}
	})
}

// A waiter that is not notified finds its grant before the grant expires.
func TestFairWaiterSurvivesLostNotification(t *testing.T) {
	eachFairStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		la := a.lock("k", fair(e.ttl(60)))
		b.net.Next(drivertest.Wait, drivertest.Fault{LoseReply: true})
		first := b.startWaiter(context.Background(), "k", fair(e.ttl(6)))
		second := c.startWaiter(context.Background(), "k", fair(e.ttl(6)))
		e.unlock(la)
		e.unlock(first.acquired(e.sec(2)))
		e.unlock(second.acquired(e.sec(1)))
	})
}
