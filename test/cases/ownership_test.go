//go:build unix

package cases_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Extend and Unlock on an expired lease do not affect the new holder. Both the
// client and the store enforce this.
func TestB017OnlyOwnerCanChangeHold(t *testing.T) {
	eachStore(t, func(e *env) {
		extend := func(l *holdfast.Lease) error { return l.Extend(context.Background(), e.sec(60)) }
		for _, calls := range [][]func(*holdfast.Lease) error{
			{extend, (*holdfast.Lease).Unlock},
			{(*holdfast.Lease).Unlock, extend},
		} {
			a, b := e.client(), e.client()
			la := a.lock("k", e.noRenew(4))
			old := e.hold("k", e.sec(60))
			lb := b.lock("k", e.noRenew(20))
			before := e.snapshot("k")
			for _, call := range calls {
				if err := call(la); !errors.Is(err, holdfast.ErrLost) && !errors.Is(err, holdfast.ErrNotHeld) {
					e.Errorf("call on the expired lease = %v, want ErrLost or ErrNotHeld", err)
				}
			}
			if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
				e.Errorf("Renew of the expired hold = %v, want ErrGone", err)
			}
			if r, err := e.direct.Release(context.Background(), old); err != nil || r.Freed {
				e.Errorf("Release of the expired hold = %+v, %v; want nothing freed", r, err)
			}
			e.wantUnchanged("k", before)
			e.unlock(lb)
		}
	})
}

// An Unlock that is retried after a lost reply does not affect the same client's
// next hold.
func TestB019RepeatedUnlock(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		first := a.lock("k", e.ttl(30))
		a.withLostReply(drivertest.Release, "k", func() { e.wantErr(first.Unlock(), holdfast.ErrUnavailable) })
		second := a.lock("k", e.ttl(30))
		before := e.snapshot("k")
		if err := first.Unlock(); err != nil && !errors.Is(err, holdfast.ErrUnknown) {
			e.Errorf("repeated Unlock = %v, want nil or ErrUnknown", err)
		}
		e.wantErr(first.Unlock(), holdfast.ErrNotHeld)
		e.consistently(e.sec(2), "the second lease stays valid", func() bool {
			return second.Check() == nil && e.owner("k") == before.owner
		})
		e.wantUnchanged("k", before)
		e.unlock(second)
	})
}

// Goroutines can share a Mutex, because the owner ID belongs to the lease.
func TestB021SharedMutex(t *testing.T) {
	eachStore(t, func(e *env) {
		c := e.client()
		shared := e.client().Mutex("k", e.noRenew(4))
		g1, err := shared.Lock(context.Background())
		e.noErr(err)
		g2, err := shared.Lock(context.Background()) // returns once the first lease has expired
		e.noErr(err)
		e.wantErr(g1.Unlock(), holdfast.ErrLost)
		c.wantErrHeld("k")
		if g1.Token() == g2.Token() || g1.Fingerprint() == g2.Fingerprint() {
			e.Error("two acquisitions have the same identity")
		}
		e.unlock(g2)
	})
}

var reentrant = &holdfast.MutexOptions{Reentrant: true}

// lockNested acquires name using l's context.
func (c *client) lockNested(l *holdfast.Lease, name string, o *holdfast.MutexOptions) (*holdfast.Lease, error) {
	inner, err := c.Mutex(name, o).Lock(l.Context())
	return c.track(inner), err
}

// A nested acquire does not shorten the outer lease, and its Unlock does not end it.
// A nested acquire with a different TTL is rejected.
func TestB023NestedAcquireKeepsOuterTTL(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		outer := a.lock("k", e.noRenew(10))
		before := e.snapshot("k")
		_, err := a.lockNested(outer, "k", &holdfast.MutexOptions{TTL: e.sec(1), Reentrant: true})
		e.wantErr(err, holdfast.ErrInvalid)
		inner, err := a.lockNested(outer, "k", reentrant)
		e.noErr(err)
		e.noErr(inner.Extend(context.Background(), e.sec(1)))
		e.wantUnchanged("k", before)
		e.unlock(inner)
		e.sleep(e.sec(2))
		b.wantErrHeld("k")
		e.wantUnchanged("k", before)
		e.unlock(outer)
	})
}

// Reentrant leases are counted. The lock stays held until all are released, in any
// order.
func TestB025ReentryCounts(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		outer := a.lock("k", e.ttl(10))
		_, err := a.lockNested(outer, "k", nil)
		e.wantErr(err, holdfast.ErrDeadlock, holdfast.ErrHeld) // reentrancy is opt-in
		for _, outerFirst := range []bool{false, true} {
			inner, err := a.lockNested(outer, "k", reentrant)
			e.noErr(err)
			first, last := inner, outer
			if outerFirst {
				first, last = outer, inner
			}
			e.unlock(first)
			e.wantErr(first.Unlock(), holdfast.ErrNotHeld)
			e.noErr(last.Check())
			b.wantErrHeld("k")
			e.unlock(last)
			e.unlock(b.lock("k", e.ttl(10)))
			outer = a.lock("k", e.ttl(10))
		}
	})
}

// Labels are only for display. Clients with the same label exclude each other, as do
// goroutines of one client.
func TestB027LabelIsNotOwnerID(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.labeledClient("worker"), e.labeledClient("worker")
		l := a.lock("k", &holdfast.MutexOptions{TTL: e.sec(30), Reentrant: true})
		for _, c := range []*client{a, b} {
			_, err := c.Mutex("k", reentrant).TryLock(context.Background())
			e.wantErr(err, holdfast.ErrHeld)
			e.wantNotErr(err, holdfast.ErrDeadlock)
		}
		e.unlock(l)
	})
	eachProcess(t, "process", func(e *env) {
		a, b := e.process(), e.process()
		a.must("lock k %v", e.sec(10))
		if got := b.call("try k %v", e.sec(10)); got != "held" {
			e.Errorf("try from a process with the same label = %q, want held", got)
		}
		if got := a.call("try k %v", e.sec(10)); got != "held" {
			e.Errorf("try from the holder's process = %q, want held", got)
		}
	})
}

// A renewal checks the hold's owner, not only its existence.
func TestB029RenewalAgainstAForeignHold(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		old := e.hold("k", e.sec(30))
		e.remove("k")
		b.lock("k", e.noRenew(20))
		before := e.snapshot("k")
		began := time.Now()
		at, cause := e.waitEnded(la, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		if at.Sub(began) > e.sec(10)/3+e.slack {
			e.Errorf("loss was reported only after %v", at.Sub(began))
		}
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew while another owner holds the lock = %v, want ErrGone", err)
		}
		e.wantUnchanged("k", before)
	})
}
