//go:build unix

package promises

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// Extend and Unlock on an expired lease do not affect the new holder. Both the
// client and the store enforce this.
func TestB017OnlyOwnerCanChangeHold(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		extend := func(l *holdfast.Lease) error { return l.Extend(context.Background(), e.Sec(60)) }
		for _, calls := range [][]func(*holdfast.Lease) error{
			{extend, (*holdfast.Lease).Unlock},
			{(*holdfast.Lease).Unlock, extend},
		} {
			a, b := e.Client(), e.Client()
			la := a.Lock("k", e.NoRenew(4))
			old := e.Hold("k", e.Sec(60))
			lb := b.Lock("k", e.NoRenew(20))
			before := e.Snapshot("k")
			for _, call := range calls {
				if err := call(la); !errors.Is(err, holdfast.ErrLost) && !errors.Is(err, holdfast.ErrNotHeld) {
					e.Errorf("call on the expired lease = %v, want ErrLost or ErrNotHeld", err)
				}
			}
			if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
				e.Errorf("Renew of the expired hold = %v, want ErrGone", err)
			}
			if r, err := e.Direct().Release(context.Background(), old); err != nil || r.Freed {
				e.Errorf("Release of the expired hold = %+v, %v; want nothing freed", r, err)
			}
			e.WantUnchanged("k", before)
			e.Unlock(lb)
		}
	})
}

// An Unlock that is retried after a lost reply does not affect the same client's
// next hold.
func TestB019RepeatedUnlock(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		first := a.Lock("k", e.TTL(30))
		a.WithLostReply(drivertest.Release, "k", func() { e.WantErr(first.Unlock(), holdfast.ErrUnavailable) })
		second := a.Lock("k", e.TTL(30))
		before := e.Snapshot("k")
		if err := first.Unlock(); err != nil && !errors.Is(err, holdfast.ErrUnknown) {
			e.Errorf("repeated Unlock = %v, want nil or ErrUnknown", err)
		}
		e.WantErr(first.Unlock(), holdfast.ErrNotHeld)
		e.Consistently(e.Sec(2), "the second lease stays valid", func() bool {
			return second.Check() == nil && e.Owner("k") == before.Owner
		})
		e.WantUnchanged("k", before)
		e.Unlock(second)
	})
}

// Goroutines can share a Mutex, because the owner ID belongs to the lease.
func TestB021SharedMutex(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		c := e.Client()
		shared := e.Client().Mutex("k", e.NoRenew(4))
		g1, err := shared.Lock(context.Background())
		e.NoErr(err)
		g2, err := shared.Lock(context.Background()) // returns once the first lease has expired
		e.NoErr(err)
		e.WantErr(g1.Unlock(), holdfast.ErrLost)
		c.WantErrHeld("k")
		if g1.Token() == g2.Token() || g1.Fingerprint() == g2.Fingerprint() {
			e.Error("two acquisitions have the same identity")
		}
		e.Unlock(g2)
	})
}

var reentrant = &holdfast.MutexOptions{Reentrant: true}

// lockNested acquires name using l's context.
func lockNested(c *scenario.Client, l *holdfast.Lease, name string, o *holdfast.MutexOptions) (*holdfast.Lease, error) {
	inner, err := c.Mutex(name, o).Lock(l.Context())
	return c.Track(inner), err
}

// A nested acquire does not shorten the outer lease, and its Unlock does not end it.
// A nested acquire with a different TTL is rejected.
func TestB023NestedAcquireKeepsOuterTTL(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		outer := a.Lock("k", e.NoRenew(10))
		before := e.Snapshot("k")
		_, err := lockNested(a, outer, "k", &holdfast.MutexOptions{TTL: e.Sec(1), Reentrant: true})
		e.WantErr(err, holdfast.ErrInvalid)
		inner, err := lockNested(a, outer, "k", reentrant)
		e.NoErr(err)
		e.NoErr(inner.Extend(context.Background(), e.Sec(1)))
		e.WantUnchanged("k", before)
		e.Unlock(inner)
		e.Sleep(e.Sec(2))
		b.WantErrHeld("k")
		e.WantUnchanged("k", before)
		e.Unlock(outer)
	})
}

// Reentrant leases are counted. The lock stays held until all are released, in any
// order.
func TestB025ReentryCounts(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		outer := a.Lock("k", e.TTL(10))
		_, err := lockNested(a, outer, "k", nil)
		e.WantErr(err, holdfast.ErrDeadlock, holdfast.ErrHeld) // reentrancy is opt-in
		for _, outerFirst := range []bool{false, true} {
			inner, err := lockNested(a, outer, "k", reentrant)
			e.NoErr(err)
			first, last := inner, outer
			if outerFirst {
				first, last = outer, inner
			}
			e.Unlock(first)
			e.WantErr(first.Unlock(), holdfast.ErrNotHeld)
			e.NoErr(last.Check())
			b.WantErrHeld("k")
			e.Unlock(last)
			e.Unlock(b.Lock("k", e.TTL(10)))
			outer = a.Lock("k", e.TTL(10))
		}
	})
}

// Labels are only for display. Clients with the same label exclude each other, as do
// goroutines of one client.
func TestB027LabelIsNotOwnerID(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.ClientFor(e.NewStore(), &holdfast.Options{Label: "worker"}), e.ClientFor(e.NewStore(), &holdfast.Options{Label: "worker"})
		l := a.Lock("k", &holdfast.MutexOptions{TTL: e.Sec(30), Reentrant: true})
		for _, c := range []*scenario.Client{a, b} {
			_, err := c.Mutex("k", reentrant).TryLock(context.Background())
			e.WantErr(err, holdfast.ErrHeld)
			e.WantNotErr(err, holdfast.ErrDeadlock)
		}
		e.Unlock(l)
	})
	inRealTime(t, waiting, "process", func(e *site) {
		a, b := e.Process(), e.Process()
		a.Want("ok", "lock k %v", e.Sec(10))
		if got := b.Call("try k %v", e.Sec(10)); !strings.HasPrefix(got, "held") {
			e.Errorf("try from a process with the same label = %q, want held", got)
		}
		if got := a.Call("try k %v", e.Sec(10)); !strings.HasPrefix(got, "held") {
			e.Errorf("try from the holder's process = %q, want held", got)
		}
	})
}

// A renewal checks the hold's owner, not only its existence.
func TestB029RenewalAgainstAForeignHold(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		old := e.Hold("k", e.Sec(30))
		e.Remove("k")
		b.Lock("k", e.NoRenew(20))
		before := e.Snapshot("k")
		began := time.Now()
		at, cause := e.WaitEnded(la, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		if at.Sub(began) > e.Sec(10)/3+e.Slack {
			e.Errorf("loss was reported only after %v", at.Sub(began))
		}
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew while another owner holds the lock = %v, want ErrGone", err)
		}
		e.WantUnchanged("k", before)
	})
}
