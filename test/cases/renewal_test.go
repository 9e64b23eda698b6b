//go:build unix

package cases_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// A failed renewal is retried at short intervals until the deadline.
func TestB053RenewalOutlivesAnOutage(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		b := e.client()
		l := a.lock("k", e.ttl(30))
		e.sleep(e.sec(8))
		a.disconnect()
		e.sleep(e.sec(5)) // spans the renewal at 10s
		a.heal()
		if a.events.count(holdfast.RenewalFailed) == 0 {
			e.Error("test is ineffective: no renewal failed during the outage")
		}
		e.eventually(e.sec(2), "the renewal is retried successfully", func() bool { return e.holding("k").Left > e.sec(25) })
		e.consistently(e.sec(30), "a holds the lock", func() bool { return l.Check() == nil })
		b.wantErrHeld("k")
		e.unlock(l)
	})
}

// A lock that is acquired again after a loss is renewed normally.
func TestB055RenewedAgainAfterALoss(t *testing.T) {
	eachStore(t, func(e *env) {
		a, c := e.client(), e.client()
		first := a.lock("k", e.ttl(8))
		e.remove("k")
		_, cause := e.waitEnded(first, e.sec(8)/3)
		e.wantErr(cause, holdfast.ErrLost)
		second := a.lock("k", e.ttl(8))
		e.consistently(e.sec(20), "the second lease stays valid", func() bool {
			c.wantErrHeld("k")
			return second.Check() == nil
		})
		e.wantErr(first.Unlock(), holdfast.ErrLost)
		e.unlock(second)
	})
}

// No renewal is sent after Unlock returns, however requests and replies interleave,
// and even if the release fails.
func TestB057NoRenewalAfterUnlock(t *testing.T) {
	eachStore(t, func(e *env) {
		a, random := e.client(), randomDurations()
		a.net.Plan(func(drivertest.Call) drivertest.Fault {
			return drivertest.Fault{After: random(e.sec(0.5))}
		})
		rounds := scaled(e, 5, 100)
		if e.store == "memory" {
			rounds = scaled(e, 1000, 10_000)
		}
		for range rounds {
			l := a.lock("k", e.ttl(8))
			e.sleep(e.sec(2) + random(e.sec(1.4))) // around the first renewal
			e.unlock(l)
		}
		e.sleep(e.sec(8)) // give stray renewals of the last hold time to appear
		a.wantNoRenewalAfterRelease()
	})
	t.Run("disconnected", func(t *testing.T) { eachNetwork(t, unlockWhileDisconnected) })
}

func unlockWhileDisconnected(e *env, a *client) {
	l := a.lock("k", e.ttl(8))
	a.disconnect()
	e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
	a.heal()
	e.eventually(e.sec(8), "the lock is free", func() bool { return !e.held("k") })
	e.consistently(e.sec(16), "the lock stays free", func() bool { return !e.held("k") })
	a.wantNoRenewalAfterRelease()
}

// wantNoRenewalAfterRelease fails the test if the client sent a renewal for a hold
// after sending its release.
func (c *client) wantNoRenewalAfterRelease() {
	c.env.Helper()
	released := map[string]int{}
	for _, call := range c.net.Calls(drivertest.Renew, drivertest.Release) {
		switch first := released[call.Owner]; {
		case call.Method == drivertest.Release && first == 0:
			released[call.Owner] = call.N
		case call.Method == drivertest.Renew && first != 0:
			c.env.Fatalf("renewal (call %d) was sent after the release (call %d)", call.N, first)
		}
	}
	if len(released) == 0 {
		c.env.Error("test is ineffective: no release was sent")
	}
}

// A renewal that fails because the release overtook it is not reported as a loss.
func TestB059NoLossAfterUnlock(t *testing.T) {
	eachStore(t, func(e *env) {
		workers, rounds := 100, scaled(e, 5, 100)
		if e.store != "memory" {
			workers, rounds = 10, scaled(e, 3, 20)
		}
		a, random := e.client(), randomDurations()
		a.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Renew {
				return drivertest.Fault{Before: random(e.sec(0.6)), After: random(e.sec(0.6))}
			}
			return drivertest.Fault{}
		})
		var wg sync.WaitGroup
		for i := range workers {
			name := fmt.Sprint("k", i)
			wg.Go(func() {
				for round := range rounds {
					a.unlockAtRenewal(name, time.Duration((i+round)%3)*e.sec(0.3))
				}
			})
		}
		wg.Wait()
		if n := a.events.count(holdfast.Lost); n != 0 {
			e.Errorf("got %d Lost events, want 0", n)
		}
		if len(a.net.Calls(drivertest.Renew)) == 0 {
			e.Error("test is ineffective: no renewal was sent")
		}
	})
}

// unlockAtRenewal locks name and unlocks it delay after its first renewal is due.
func (c *client) unlockAtRenewal(name string, delay time.Duration) {
	l, err := c.Mutex(name, c.env.ttl(9)).Lock(context.Background())
	if err != nil {
		c.env.Error(err)
		return
	}
	c.env.sleep(c.env.sec(3) + delay)
	c.env.noErr(l.Unlock())
	c.env.wantErr(context.Cause(l.Context()), holdfast.ErrNotHeld)
}

// Each renewal restores the full TTL, even if it is late.
func TestB063RenewalRestoresFullTTL(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", e.ttl(8))
		a.net.Plan(delayRequests(drivertest.Renew, e.sec(1)))
		e.wantFullTTLRenewals("k", e.sec(8), 5)
		e.unlock(l)
	})
	eachProcess(t, "process", func(e *env) {
		a := e.process()
		a.must("lock k %v", e.sec(8))
		for range 3 {
			a.freeze()
			e.sleep(e.sec(1))
			a.thaw()
			e.wantFullTTLRenewals("k", e.sec(8), 2)
		}
		a.must("unlock k")
	})
}

// wantFullTTLRenewals checks that the next n renewals of name restore the full TTL.
// It measures from the previous poll, which preceded the renewal, so a slow poll
// cannot fail the check.
func (e *env) wantFullTTLRenewals(name string, ttl time.Duration, n int) {
	e.Helper()
	polledAt, last := time.Now(), e.snapshot(name)
	for range n {
		var before time.Time
		e.eventually(ttl, "the hold is renewed", func() bool {
			before, polledAt = polledAt, time.Now()
			now := e.snapshot(name)
			renewed := now.minExpiry.After(last.maxExpiry.Add(ttl / 20))
			if renewed {
				last = now
			}
			return renewed
		})
		if short := before.Add(ttl).Sub(last.maxExpiry); short > ttl/100 {
			e.Errorf("renewal fell %v short of the %v TTL", short, ttl)
		}
	}
}

// A leader loop stops as soon as it loses its lock and can become leader again
// later.
func TestB067LeaderLoopEndsWithItsLock(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		base := e.goroutines()
		first := a.lead("k")
		e.remove("k")
		lb := b.lock("k", e.ttl(8))
		e.wantErr(first.wait(e), holdfast.ErrLost)
		e.consistently(e.sec(9), "only b leads", func() bool { return lb.Check() == nil && first.running() == 0 })
		e.unlock(lb)
		again := a.lead("k")
		e.consistently(e.sec(9), "a leads again", func() bool { return again.running() == 1 })
		again.stop()
		e.wantErr(again.wait(e), context.Canceled)
		e.waitGoroutines(base + 2*e.idleGoroutines)
	})
}

// term is one period of leadership.
type term struct {
	stop    context.CancelFunc
	started chan struct{}
	done    chan error
	mu      sync.Mutex // guards active
	active  int
}

// lead acquires name and holds it in the background until the term is stopped or the
// lock is lost.
func (c *client) lead(name string) *term {
	ctx, stop := context.WithCancel(context.Background())
	r := &term{stop: stop, started: make(chan struct{}), done: make(chan error, 1)}
	go func() {
		r.done <- c.Mutex(name, c.env.ttl(8)).Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			r.add(1)
			defer r.add(-1)
			close(r.started)
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	<-r.started
	return r
}

func (r *term) add(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.active += n
}

func (r *term) running() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.active
}

// wait waits for the term to end and returns Do's error.
func (r *term) wait(e *env) error {
	e.Helper()
	select {
	case err := <-r.done:
		return err
	case <-time.After(e.sec(9) + e.slack):
		e.Fatal("the term did not end")
		return nil
	}
}

// Renewal stops after the first attempt that detects the loss, even with many locks.
func TestB069NoRenewalAfterALoss(t *testing.T) {
	eachStore(t, func(e *env) {
		n := scaled(e, 20, 1000)
		if e.store == "memory" {
			n = 1000
		}
		a := e.client()
		base := e.goroutines()
		leases := map[string]*holdfast.Lease{}
		for i := range n {
			name := fmt.Sprint("k", i)
			leases[name] = a.lock(name, e.ttl(12))
		}
		for name := range leases {
			e.remove(name)
		}
		before := len(a.net.Calls(drivertest.Renew))
		for _, l := range leases {
			_, cause := e.waitEnded(l, e.sec(4))
			e.wantErr(cause, holdfast.ErrLost)
		}
		if sent := len(a.net.Calls(drivertest.Renew)) - before; sent > n {
			e.Errorf("%d renewals for %d lost holds, want at most one each", sent, n)
		}
		a.net.Forget()
		e.sleep(e.sec(12))
		if sent := len(a.net.Calls(drivertest.Renew)); sent != 0 {
			e.Errorf("%d renewals were sent for lost holds", sent)
		}
		e.waitGoroutines(base + e.idleGoroutines)
	})
}

// A disconnected holder's lease ends before another client acquires the lock.
func TestB061LeaseEndsBeforeNextGrant(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		b := e.client()
		l := a.lock("k", e.ttl(8))
		p := b.startWaiter(context.Background(), "k", e.ttl(8))
		a.disconnect()
		var lost time.Time
		e.eventually(e.sec(8), "a reports the loss", func() bool {
			if l.Check() != nil && lost.IsZero() {
				lost = time.Now()
			}
			return !lost.IsZero()
		})
		p.acquired(e.sec(8))
		if !lost.Before(p.returnedAt) {
			e.Errorf("a reported the loss %v after b acquired the lock", lost.Sub(p.returnedAt))
		}
	})
}

// With AtLeast, renewals at the pace of the TTL keep the hold listed, do not shorten it,
// and detect a loss.
func TestAtLeastChecksForLoss(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", &holdfast.MutexOptions{TTL: e.sec(2), AtLeast: e.sec(50)})
		e.sleep(e.sec(5))
		hs, err := a.Holders(context.Background())
		if err != nil || len(hs) != 1 || time.Until(hs[0].Until) < e.sec(30) {
			e.Errorf("Holders = %+v, %v; want one hold with most of AtLeast left", hs, err)
		}
		e.remove("k")
		_, cause := e.waitEnded(l, e.sec(5))
		e.wantErr(cause, holdfast.ErrLost)
	})
}
