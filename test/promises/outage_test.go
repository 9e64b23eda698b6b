//go:build unix

package promises

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// A lost lease stays lost, but its Mutex can acquire the lock again.
func TestB121LockAgainAfterALoss(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		b := e.Client()
		m := a.Mutex("k", e.TTL(8))
		first, err := m.Lock(context.Background())
		e.NoErr(err)
		a.Disconnect()
		_, cause := e.WaitEnded(a.Track(first), e.Sec(8))
		e.WantErr(cause, holdfast.ErrLost)
		e.Eventually(e.afterFailure(e.Sec(2)+e.Bounds.LateExpiry), "the hold expires", func() bool { return !e.Held("k") })
		a.Heal()
		second, err := m.Lock(context.Background())
		e.NoErr(err)
		a.Track(second)
		e.WantErr(first.Check(), holdfast.ErrLost)
		e.WantErr(first.Unlock(), holdfast.ErrLost)
		e.Consistently(e.Sec(9), "the second hold is renewed", func() bool { return second.Check() == nil })
		b.WantErrHeld("k")
		e.Unlock(second)
	})
}

// Extend, renewal and Unlock recover automatically after the store restarts.
func TestB117AfterARestart(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.TTL(10))
		restart := func() {
			a.Net.Partition(driver.ErrUnavailable)
			e.Sleep(e.Sec(1))
			a.Net.Heal()
		}
		restart()
		e.NoErr(l.Extend(context.Background(), e.Sec(15)))
		if !e.Lasts("k", e.Sec(14)-e.Unit()) {
			e.Errorf("after Extend to %v, the hold has %v left", e.Sec(15), e.Holding("k").Left)
		}
		restart()
		e.Consistently(e.Sec(18), "the hold is renewed", func() bool { return l.Check() == nil })
		restart()
		e.Unlock(l)
		if e.Held("k") {
			e.Error("lock is still held after Unlock")
		}
		e.Unlock(b.Lock("k", e.TTL(10)))
	})
}
