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
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		l := a.lock("k", e.ttl(8))
		a.net.Plan(delayRequests(drivertest.Renew, e.sec(12)))
		e.unlock(b.lock("k", e.ttl(8)))
		e.wantErr(l.Check(), holdfast.ErrLost)
		e.consistently(e.sec(16), "the lock stays free", func() bool { return !e.held("k") })
		e.wantErr(context.Cause(l.Context()), holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
	eachProcess(t, "process", func(e *env) {
		a, b := e.process(), e.client()
		a.must("lock k %v", e.sec(8))
		a.freeze()
		e.unlock(b.lock("k", e.ttl(8)))
		a.send("alive k")
		a.thaw()
		if got := a.reply(); got != "lost context canceled" {
			e.Errorf("first check after resuming = %q, want a canceled context", got)
		}
		e.consistently(e.sec(6), "the lock stays free", func() bool { return !e.held("k") })
		if got := a.call("check k"); got != "lost" {
			e.Errorf("check = %q, want lost", got)
		}
	})
}

// A waiter's lease is measured from the attempt that acquired the lock.
func TestB003ValidityFromTheWinningAttempt(t *testing.T) {
	for name, noRenew := range map[string]bool{"renewed": false, "not renewed": true} {
		t.Run(name, func(t *testing.T) {
			eachStore(t, func(e *env) { checkValidityAfterWait(e, noRenew) })
		})
	}
}

func checkValidityAfterWait(e *env, noRenew bool) {
	a, b := e.client(), e.client()
	la := a.lock("k", e.ttl(20))
	ttl := e.sec(8)
	p := b.startWaiter(context.Background(), "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: noRenew, Wait: e.sec(60) + e.slack})
	e.sleep(e.sec(20))
	e.unlock(la)
	lb := p.acquired(e.sec(1))
	if left := lb.Deadline().Sub(p.returnedAt); left < ttl-ttl/4 {
		e.Errorf("new lease has only %v of %v left", left, ttl)
	}
	if !noRenew {
		e.consistently(e.sec(9), "b holds and renews", func() bool { return lb.Check() == nil && e.held("k") })
	}
	e.unlock(lb)
}

// If all packets are dropped, the holder's clock ends the lease before another
// client acquires the lock.
func TestB011LossWithoutNetwork(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		b := e.client()
		l := a.lock("k", e.ttl(15))
		p := b.startWaiter(context.Background(), "k", e.ttlWait(15, 60))
		e.sleep(e.sec(12)) // let a few renewals succeed
		a.blackhole()
		deadline := l.Deadline()
		at, cause := e.waitEnded(l, e.sec(15))
		e.wantErr(cause, holdfast.ErrLost)
		if at.Sub(deadline) > e.slack/8 {
			e.Errorf("loss was reported %v after the deadline", at.Sub(deadline))
		}
		p.acquired(e.sec(3))
		if !at.Before(p.returnedAt) {
			e.Errorf("loss was reported %v after b acquired the lock", at.Sub(p.returnedAt))
		}
		if n := a.events.count(holdfast.Lost); n != 1 {
			e.Errorf("got %d Lost events, want 1", n)
		}
	})
}

// Every acquisition has a unique owner ID and token.
func TestB013OwnersNeverRepeat(t *testing.T) {
	t.Parallel()
	inMemory(t, func(e *env) {
		seen := newUniqueSet(e)
		rounds := scaled(e, 5, 10_000)
		done := make(chan struct{})
		for range 64 {
			c := e.coldClient()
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
	eachProcess(t, "process", func(e *env) {
		seen := newUniqueSet(e)
		rounds := scaled(e, 10, 10_000)
		var all []*process
		for range scaled(e, 8, 64) {
			all = append(all, e.process())
		}
		for _, p := range all {
			p.send("churn k %d", rounds)
		}
		for _, p := range all {
			seen.addAll(p.reply(), rounds)
		}
	})
}

// Renewing a hold that an operator removed neither recreates it nor takes the lock
// from a new holder, even one that is not renewing.
func TestB009RenewDoesNotUpsert(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		old := e.hold("k", e.sec(10))
		e.remove("k")
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew of a removed hold = %v, want ErrGone", err)
		}
		if e.held("k") {
			e.Error("a renewal recreated the lock")
		}
		b.lock("k", e.noRenew(5))
		before := e.snapshot("k")
		if _, err := e.renew(old); !errors.Is(err, driver.ErrGone) {
			e.Errorf("Renew while another owner holds the lock = %v, want ErrGone", err)
		}
		e.wantUnchanged("k", before)
		_, cause := e.waitEnded(la, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		e.wantUnchanged("k", before)
	})
}

// renew sends one renewal directly to the store.
func (e *env) renew(h driver.Hold) (v driver.Validity, err error) {
	e.direct.Renew(context.Background(), []driver.Hold{h}, func(_ int, got driver.Validity, renewErr error) { v, err = got, renewErr })
	return v, err
}
