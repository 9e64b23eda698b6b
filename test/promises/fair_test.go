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

func inOrder(o *holdfast.MutexOptions) *holdfast.MutexOptions {
	o.Fair = true
	return o
}

// The ticket of a canceled waiter expires if the store stays unreachable.
func TestB081FairTicketExpires(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needQueue()
		a, b, c := e.Client(), e.Client(), e.Client()
		la := a.Lock("k", inOrder(e.TTL(30)))
		ctx, cancel := context.WithCancel(context.Background())
		p := b.StartWaiter(ctx, "k", inOrder(e.TTL(3)))
		next := c.StartWaiter(context.Background(), "k", inOrder(e.TTL(30)))
		b.Net.Partition(driver.ErrUnavailable)
		cancel()
		_, err := p.Result(e.Sec(1))
		e.WantErr(err, context.Canceled)
		e.Unlock(la)
		e.Unlock(next.Acquired(e.Sec(3)))
	})
}

// A fair call that timed out leaves no ticket, even if the reply to it was lost.
func TestB083FairTimeoutLeavesNoTicket(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needQueue()
		a, b, c := e.Client(), e.Client(), e.Client()
		for _, fault := range []drivertest.Fault{{}, {LoseReply: true, Err: driver.ErrUnknown}} {
			la := a.Lock("k", inOrder(e.TTL(30)))
			b.Net.Next(drivertest.Try, fault)
			_, err := b.Mutex("k", inOrder(e.TTLTimeout(30, 1))).Lock(context.Background())
			e.WantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
			e.WaitNoWaiters("k")
			e.Unlock(la)
			for _, next := range []*scenario.Client{c, b} {
				e.Unlock(next.StartLock(context.Background(), "k", inOrder(e.TTLWait(30, 2))).Acquired(e.Sec(1)))
			}
		}
	})
}

// A waiter that is not notified finds its grant before the grant expires.
func TestFairWaiterSurvivesLostNotification(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		e.needQueue()
		a, b, c := e.Client(), e.Client(), e.Client()
		la := a.Lock("k", inOrder(e.TTL(60)))
		b.Net.Next(drivertest.Wait, drivertest.Fault{LoseReply: true})
		first := b.StartWaiter(context.Background(), "k", inOrder(e.TTL(6)))
		second := c.StartWaiter(context.Background(), "k", inOrder(e.TTL(6)))
		e.Unlock(la)
		e.Unlock(first.Acquired(e.Sec(2)))
		e.Unlock(second.Acquired(e.Sec(1)))
	})
}
