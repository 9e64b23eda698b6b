package api

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// openQueued returns a client whose waiters always take tickets, as on Redis.
func (e *env) openQueued() *client {
	return e.openOn(withProfile{e.srv.Store(), func(p *driver.Profile) { p.Queue = true }}, nil)
}

// confirmed reports whether c's latest Try had to ask the store.
func (c *client) confirmed() bool {
	tries := c.calls(drivertest.Try)
	return !tries[len(tries)-1].Request.Handoff
}

func TestNotifiedGrant(t *testing.T) {
	for name, c := range map[string]struct {
		options holdfast.MutexOptions
		confirm bool
	}{
		"default":     {},
		"long TTL":    {holdfast.MutexOptions{TTL: 2 * time.Minute}, true},
		"long margin": {holdfast.MutexOptions{TTL: 34 * time.Second, Margin: 16 * time.Second}, true},
		"NoRenew":     {holdfast.MutexOptions{NoRenew: true}, true},
		"AtLeast":     {holdfast.MutexOptions{AtLeast: time.Second}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.openQueued(), e.openQueued()
				first := e.lock(a, "k", nil)
				next := e.startCall(b, &c.options)
				time.Sleep(time.Second)
				e.unlock(first)
				l := next.lease()
				if got := b.confirmed(); got != c.confirm || len(b.calls(drivertest.Release)) > 0 {
					e.Errorf("confirmed = %v, want %v and no release", got, c.confirm)
				}
				hs, err := e.srv.Store().Inspect(e.Context(), "k")
				e.noErr(err)
				if gap := hs[0].Left - time.Until(l.Deadline()); gap < l.Margin() {
					e.Errorf("the lease ends %v before the hold, want at least %v", gap, l.Margin())
				}
				time.Sleep(time.Hour)
				if !c.options.NoRenew {
					e.unlock(l)
				}
			})
		})
	}
}

func TestNotifiedGrantIsConfirmedAfterSuspend(t *testing.T) {
	onMachine(t, 0, func(e *env, a *client, m *machine) {
		first := e.lock(e.open(nil), "k", nil)
		next := e.startCall(a, &holdfast.MutexOptions{Fair: true})
		m.suspend(time.Hour)
		e.unlock(first)
		e.unlock(next.lease())
		if !a.confirmed() {
			e.Error("the grant counts from a request before the suspend")
		}
	})
}

func TestNotifiedGrantIsConfirmedForLaterCall(t *testing.T) {
	inBubble(t, func(e *env) {
		first, b := e.lock(e.open(nil), "k", nil), e.openQueued()
		canceled, later := e.startCall(b, nil), e.startCall(b, nil)
		canceled.cancel()
		synctest.Wait()
		e.unlock(first)
		e.unlock(later.lease())
		if !b.confirmed() {
			e.Error("the call got a grant that was requested before it started")
		}
	})
}

// A program that exits after its timeout must not leave a ticket that a release grants the whole TTL.
func TestWaitThatEndsSoonDoesNotConfirmInAdvance(t *testing.T) {
	for wait, want := range map[time.Duration]bool{0: true, time.Second: true, 200 * time.Millisecond: false} {
		inBubble(t, func(e *env) {
			first, b := e.lock(e.open(nil), "k", nil), e.open(nil)
			next := e.startCall(b, &holdfast.MutexOptions{Wait: wait})
			if got := b.calls(drivertest.Try)[0].Request.Advance; got != want {
				e.Errorf("with Wait %v, Advance = %v", wait, got)
			}
			e.unlock(first)
			e.unlock(next.lease())
		})
	}
}
