//go:build unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// If the store drops a hold, the next renewal reports the loss and does not recreate
// the hold.
func TestB149DroppedHoldIsLost(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		e.Remove("k")
		lb := b.Lock("k", e.TTL(10))
		_, cause := e.WaitEnded(la, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.Consistently(e.Sec(5), "b holds the lock", func() bool { return lb.Check() == nil })
		e.Unlock(lb)
	})
}

// A full store returns ErrRefused, not ErrHeld. Existing holds can still be renewed,
// extended and released.
func TestB151StoreIsFull(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.TTL(10))
		full := func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Try {
				return drivertest.Fault{LoseRequest: true, Err: fmt.Errorf("%w: out of memory", driver.ErrRefused)}
			}
			return drivertest.Fault{}
		}
		a.Net.Plan(full)
		b.Net.Plan(full)
		for _, name := range []string{"k", "other"} {
			lb, err := b.Mutex(name, e.TTL(10)).Lock(context.Background())
			b.Track(lb)
			e.WantErr(err, holdfast.ErrRefused)
			e.WantNotErr(err, holdfast.ErrHeld)
		}
		e.NoErr(l.Extend(context.Background(), e.Sec(12)))
		e.Consistently(e.Sec(14), "a renews", func() bool { return l.Check() == nil })
		e.Unlock(l)
		if e.Held("k") {
			e.Error("lock is still held after Unlock")
		}
	})
}

// After the store is wiped, holders detect the loss at their next renewal, no hold
// is recreated, and tokens keep increasing.
func TestB153WipedStore(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		leases := map[string]*holdfast.Lease{}
		for _, name := range []string{"k1", "k2", "k3"} {
			leases[name] = a.Lock(name, e.TTL(10))
		}
		for name := range leases {
			e.Remove(name)
		}
		for _, l := range leases {
			_, cause := e.WaitEnded(l, e.Sec(10)/3)
			e.WantErr(cause, holdfast.ErrLost)
		}
		e.Consistently(e.Sec(10), "no hold is recreated", func() bool { return e.AllFree() })
		e.Unlock(b.Lock("k1", e.TTL(10)))
	})
}

// A client keeps the state of held locks however many other names it uses.
func TestB155HeldNamesAreNotForgotten(t *testing.T) {
	eachStore(t, busy, func(e *site) {
		a := e.Client()
		var names []string
		for i := range 10 {
			names = append(names, fmt.Sprint("held ", i))
			a.Lock(names[i], e.TTL(300))
		}
		a.Cycle("first batch ", e.Rounds(300, 1000))
		e.Sleep(e.Sec(2))
		a.Cycle("second batch ", e.Rounds(300, 1000))
		for _, name := range names {
			a.WantErrHeld(name)
			_, err := a.Mutex(name, &holdfast.MutexOptions{Wait: time.Millisecond}).Lock(context.Background())
			if !errors.Is(err, holdfast.ErrHeld) {
				e.Errorf("lock %q: %v", name, err)
			}
		}
	})
}
