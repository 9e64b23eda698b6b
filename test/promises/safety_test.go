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
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// delayRequests returns a fault plan that delays every request of method m by d.
func delayRequests(m drivertest.Method, d time.Duration) func(drivertest.Call) drivertest.Fault {
	return func(c drivertest.Call) drivertest.Fault {
		if c.Method == m {
			return drivertest.Fault{Before: d}
		}
		return drivertest.Fault{}
	}
}

// A renewal that arrives after another client has acquired and released the lock
// does not recreate the hold.
func TestB001RenewalNeverRecreates(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.TTL(8))
		a.Net.Plan(delayRequests(drivertest.Renew, e.Sec(12)))
		e.Unlock(b.Lock("k", e.TTL(8)))
		e.WantErr(l.Check(), holdfast.ErrLost)
		e.Consistently(e.Sec(16), "the lock stays free", func() bool { return !e.Held("k") })
		e.WantErr(context.Cause(l.Context()), holdfast.ErrLost)
		e.WantErr(l.Unlock(), holdfast.ErrLost)
	})
	inRealTime(t, waiting, "process", func(e *site) {
		a, b := e.Process(), e.Client()
		a.Want("ok", "lock k %v", e.Sec(8))
		e.freeze(a)
		e.Unlock(b.Lock("k", e.TTL(8)))
		a.Send("alive k")
		a.Thaw()
		if got := a.Reply(); got != "lost context canceled" {
			e.Errorf("first check after resuming = %q, want a canceled context", got)
		}
		e.Consistently(e.Sec(6), "the lock stays free", func() bool { return !e.Held("k") })
		if got := a.Call("check k"); !strings.HasPrefix(got, "lost") {
			e.Errorf("check = %q, want lost", got)
		}
	})
}

// A waiter's lease is measured from the attempt that acquired the lock.
func TestB003ValidityFromTheWinningAttempt(t *testing.T) {
	parallel(t)
	for name, noRenew := range map[string]bool{"renewed": false, "not renewed": true} {
		t.Run(name, func(t *testing.T) {
			eachStore(t, waiting, func(e *site) { checkValidityAfterWait(e, noRenew) })
		})
	}
}

func checkValidityAfterWait(e *site, noRenew bool) {
	a, b := e.Client(), e.Client()
	la := a.Lock("k", e.TTL(20))
	ttl := e.Sec(8)
	p := b.StartWaiter(context.Background(), "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: noRenew, Wait: e.Sec(60) + e.Slack})
	e.Sleep(e.Sec(20))
	e.Unlock(la)
	lb := p.Acquired(e.Sec(1))
	if left := lb.Deadline().Sub(p.ReturnedAt); left < ttl-ttl/4 {
		e.Errorf("new lease has only %v of %v left", left, ttl)
	}
	if !noRenew {
		e.Consistently(e.Sec(9), "b holds and renews", func() bool { return lb.Check() == nil && e.Held("k") })
	}
	e.Unlock(lb)
}

// If all packets are dropped, the holder's clock ends the lease before another
// client acquires the lock.
func TestB011LossWithoutNetwork(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		b := e.Client()
		l := a.Lock("k", e.TTL(15))
		p := b.StartWaiter(context.Background(), "k", e.TTLWait(15, 60))
		e.Sleep(e.Sec(12)) // let a few renewals succeed
		a.Blackhole()
		deadline := l.Deadline()
		at, cause := e.WaitEnded(l, e.Sec(15))
		e.WantErr(cause, holdfast.ErrLost)
		if at.Sub(deadline) > e.Slack/8 {
			e.Errorf("loss was reported %v after the deadline", at.Sub(deadline))
		}
		p.Acquired(e.afterFailure(e.Sec(3)))
		if !at.Before(p.ReturnedAt) {
			e.Errorf("loss was reported %v after b acquired the lock", at.Sub(p.ReturnedAt))
		}
		if n := a.Events.Count(holdfast.Lost); n != 1 {
			e.Errorf("got %d Lost events, want 1", n)
		}
	})
}

// Every acquisition has a unique owner ID and token.
func TestB013OwnersNeverRepeat(t *testing.T) {
	inMemory(t, func(e *site) {
		seen := newUniqueSet(e)
		rounds := e.Rounds(5, 10_000)
		done := make(chan struct{})
		for range 64 {
			c := e.ColdClient()
			go func() {
				defer func() { done <- struct{}{} }()
				for range rounds {
					err := c.Do(context.Background(), "k", func(_ context.Context, l *holdfast.Lease) error {
						seen.add(l.Fingerprint(), l.Token())
						return nil
					})
					if err != nil {
						e.Error(err)
					}
				}
			}()
		}
		for range 64 {
			<-done
		}
	})
	inRealTime(t, busy, "process", func(e *site) {
		seen := newUniqueSet(e)
		rounds := e.Rounds(10, 10_000)
		var all []*worker.Process
		for range e.Rounds(8, 64) {
			all = append(all, e.Process())
		}
		for _, p := range all {
			p.Send("churn k %d", rounds)
		}
		for _, p := range all {
			seen.addAll(p.Reply(), rounds)
		}
	})
}

// Renewing a hold that an operator removed neither recreates it nor takes the lock
// from a new holder, even one that is not renewing.
func TestB009RenewDoesNotUpsert(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		old := e.Hold("k", e.Sec(10))
		e.Remove("k")
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew of a removed hold = %v, want ErrGone", err)
		}
		if e.Held("k") {
			e.Error("a renewal recreated the lock")
		}
		b.Lock("k", e.NoRenew(5))
		before := e.Snapshot("k")
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew while another owner holds the lock = %v, want ErrGone", err)
		}
		e.WantUnchanged("k", before)
		_, cause := e.WaitEnded(la, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.WantUnchanged("k", before)
	})
}

// renew sends one renewal directly to the store.
func (e *site) renew(h driver.Hold) (v driver.Validity, err error) {
	e.Direct().Renew(context.Background(), []driver.Hold{h}, func(_ int, got driver.Validity, renewErr error) { v, err = got, renewErr })
	return v, err
}
