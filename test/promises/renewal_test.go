//go:build unix

package promises

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// randomDurations returns a function that draws durations in [0, limit) from a
// fixed seed. The function is safe for concurrent use.
func randomDurations() func(limit time.Duration) time.Duration {
	var mu sync.Mutex
	r := rand.New(rand.NewPCG(1, 1))
	return func(limit time.Duration) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return time.Duration(r.Int64N(int64(limit)))
	}
}

// A failed renewal is retried at short intervals until the deadline.
func TestB053RenewalOutlivesAnOutage(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		b := e.Client()
		l := a.Lock("k", e.TTL(30))
		e.Sleep(e.Sec(8))
		a.Disconnect()
		e.Sleep(e.Sec(5)) // spans the renewal at 10s
		a.Heal()
		if a.Events.Count(holdfast.RenewalFailed) == 0 {
			e.Error("test is ineffective: no renewal failed during the outage")
		}
		e.Eventually(e.Sec(2), "the renewal is retried successfully", func() bool { return e.Lasts("k", e.Sec(25)) })
		e.Consistently(e.Sec(30), "a holds the lock", func() bool { return l.Check() == nil })
		b.WantErrHeld("k")
		e.Unlock(l)
	})
}

// A lock that is acquired again after a loss is renewed normally.
func TestB055RenewedAgainAfterALoss(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, c := e.Client(), e.Client()
		first := a.Lock("k", e.TTL(8))
		e.Remove("k")
		_, cause := e.WaitEnded(first, e.Sec(8)/3)
		e.WantErr(cause, holdfast.ErrLost)
		second := a.Lock("k", e.TTL(8))
		e.Consistently(e.Sec(20), "the second lease stays valid", func() bool {
			c.WantErrHeld("k")
			return second.Check() == nil
		})
		e.WantErr(first.Unlock(), holdfast.ErrLost)
		e.Unlock(second)
	})
}

// No renewal is sent after Unlock returns, however requests and replies interleave,
// and even if the release fails.
func TestB057NoRenewalAfterUnlock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, random := e.Client(), randomDurations()
		a.Net.Plan(func(drivertest.Call) drivertest.Fault {
			return drivertest.Fault{After: random(e.Sec(0.5))}
		})
		rounds := e.Rounds(5, 100)
		if e.Bounds.Fast {
			rounds = e.Rounds(1000, 10_000)
		}
		for range rounds {
			l := a.Lock("k", e.TTL(8))
			e.Sleep(e.Sec(2) + random(e.Sec(1.4))) // around the first renewal
			e.Unlock(l)
		}
		e.Sleep(e.Sec(8)) // give stray renewals of the last hold time to appear
		e.wantNoRenewalAfterRelease(a)
	})
	t.Run("disconnected", func(t *testing.T) { eachNetwork(t, unlockWhileDisconnected) })
}

func unlockWhileDisconnected(e *site, a *scenario.Client) {
	l := a.Lock("k", e.TTL(8))
	a.Disconnect()
	e.WantErr(l.Unlock(), holdfast.ErrUnavailable)
	a.Heal()
	e.Eventually(e.Sec(8), "the lock is free", func() bool { return !e.Held("k") })
	e.Consistently(e.Sec(16), "the lock stays free", func() bool { return !e.Held("k") })
	e.wantNoRenewalAfterRelease(a)
}

// wantNoRenewalAfterRelease fails the test if the client sent a renewal for a hold
// after sending its release.
func (e *site) wantNoRenewalAfterRelease(c *scenario.Client) {
	e.Helper()
	released := map[string]int{}
	for _, call := range c.Net.Calls(drivertest.Renew, drivertest.Release) {
		switch first := released[call.Owner]; {
		case call.Method == drivertest.Release && first == 0:
			released[call.Owner] = call.N
		case call.Method == drivertest.Renew && first != 0:
			e.Fatalf("renewal (call %d) was sent after the release (call %d)", call.N, first)
		}
	}
	if len(released) == 0 {
		e.Error("test is ineffective: no release was sent")
	}
}

// A renewal that fails because the release overtook it is not reported as a loss.
func TestB059NoLossAfterUnlock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		workers, rounds := 100, e.Rounds(5, 100)
		if !e.Bounds.Fast {
			workers, rounds = 10, e.Rounds(3, 20)
		}
		a, random := e.Client(), randomDurations()
		a.Net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Renew {
				return drivertest.Fault{Before: random(e.Sec(0.6)), After: random(e.Sec(0.6))}
			}
			return drivertest.Fault{}
		})
		var wg sync.WaitGroup
		for i := range workers {
			name := fmt.Sprint("k", i)
			wg.Go(func() {
				for round := range rounds {
					e.unlockAtRenewal(a, name, time.Duration((i+round)%3)*e.Sec(0.3))
				}
			})
		}
		wg.Wait()
		if n := a.Events.Count(holdfast.Lost); n != 0 {
			e.Errorf("got %d Lost events, want 0", n)
		}
		if len(a.Net.Calls(drivertest.Renew)) == 0 {
			e.Error("test is ineffective: no renewal was sent")
		}
	})
}

// unlockAtRenewal locks name and unlocks it delay after its first renewal is due.
func (e *site) unlockAtRenewal(c *scenario.Client, name string, delay time.Duration) {
	l, err := c.Mutex(name, e.TTL(9)).Lock(context.Background())
	if err != nil {
		e.Error(err)
		return
	}
	e.Sleep(e.Sec(3) + delay)
	e.NoErr(l.Unlock())
	e.WantErr(context.Cause(l.Context()), holdfast.ErrNotHeld)
}

// Each renewal restores the full TTL, even if it is late.
func TestB063RenewalRestoresFullTTL(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", e.TTL(8))
		a.Net.Plan(delayRequests(drivertest.Renew, e.Sec(1)))
		e.wantFullTTLRenewals("k", e.Sec(8), 5)
		e.Unlock(l)
	})
	inRealTime(t, waiting, "process", func(e *site) {
		a := e.Process()
		a.Want("ok", "lock k %v", e.Sec(8))
		for range 3 {
			e.freeze(a)
			e.Sleep(e.Sec(1))
			a.Thaw()
			e.wantFullTTLRenewals("k", e.Sec(8), 2)
		}
		a.Want("ok", "unlock k")
	})
}

// wantFullTTLRenewals checks that the next n renewals of name restore the full TTL.
// It measures from the previous poll, which preceded the renewal, so a slow poll
// cannot fail the check.
func (e *site) wantFullTTLRenewals(name string, ttl time.Duration, n int) {
	e.Helper()
	polledAt, last := time.Now(), e.Snapshot(name)
	for range n {
		var before time.Time
		e.Eventually(ttl, "the hold is renewed", func() bool {
			before, polledAt = polledAt, time.Now()
			now := e.Snapshot(name)
			renewed := now.MinExpiry.After(last.MaxExpiry.Add(ttl/20 + e.Unit()))
			if renewed {
				last = now
			}
			return renewed
		})
		if short := before.Add(ttl).Sub(last.MaxExpiry); short > ttl/100+e.Unit() {
			e.Errorf("renewal fell %v short of the %v TTL", short, ttl)
		}
	}
}

// A leader loop stops as soon as it loses its lock and can become leader again
// later.
func TestB067LeaderLoopEndsWithItsLock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		base := e.Goroutines()
		first := e.lead(a, "k")
		e.Remove("k")
		lb := b.Lock("k", e.TTL(8))
		e.WantErr(first.wait(e), holdfast.ErrLost)
		e.Consistently(e.Sec(9), "only b leads", func() bool { return lb.Check() == nil && first.running() == 0 })
		e.Unlock(lb)
		again := e.lead(a, "k")
		e.Consistently(e.Sec(9), "a leads again", func() bool { return again.running() == 1 })
		again.stop()
		e.WantErr(again.wait(e), context.Canceled)
		e.WaitGoroutines(base + 2*e.Bounds.IdleGoroutines)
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
// Lock is lost.
func (e *site) lead(c *scenario.Client, name string) *term {
	ctx, stop := context.WithCancel(context.Background())
	r := &term{stop: stop, started: make(chan struct{}), done: make(chan error, 1)}
	go func() {
		r.done <- c.Mutex(name, e.TTL(8)).Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			r.add(1)
			defer r.add(-1)
			close(r.started)
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	testutil.Receive(e, "the start of the term", r.started)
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
func (r *term) wait(e *site) error {
	e.Helper()
	select {
	case err := <-r.done:
		return err
	case <-time.After(e.Sec(9) + e.Slack):
		e.Fatal("the term did not end")
		return nil
	}
}

// Renewal stops after the first attempt that detects the loss, even with many locks.
func TestB069NoRenewalAfterALoss(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		n := e.Rounds(20, 1000)
		if e.Bounds.Fast {
			n = 1000
		}
		a := e.Client()
		base := e.Goroutines()
		leases := map[string]*holdfast.Lease{}
		for i := range n {
			name := fmt.Sprint("k", i)
			leases[name] = a.Lock(name, e.TTL(12))
		}
		for name := range leases {
			e.Remove(name)
		}
		before := len(a.Net.Calls(drivertest.Renew))
		for _, l := range leases {
			_, cause := e.WaitEnded(l, e.Sec(4))
			e.WantErr(cause, holdfast.ErrLost)
		}
		if sent := len(a.Net.Calls(drivertest.Renew)) - before; sent > n {
			e.Errorf("%d renewals for %d lost holds, want at most one each", sent, n)
		}
		a.Net.Forget()
		e.Sleep(e.Sec(12))
		if sent := len(a.Net.Calls(drivertest.Renew)); sent != 0 {
			e.Errorf("%d renewals were sent for lost holds", sent)
		}
		e.WaitGoroutines(base + e.Bounds.IdleGoroutines)
	})
}

// A disconnected holder's lease ends before another client acquires the lock.
func TestB061LeaseEndsBeforeNextGrant(t *testing.T) {
	eachNetwork(t, func(e *site, a *scenario.Client) {
		b := e.Client()
		l := a.Lock("k", e.TTL(8))
		p := b.StartWaiter(context.Background(), "k", e.TTL(8))
		a.Disconnect()
		var lost time.Time
		e.Eventually(e.Sec(8), "a reports the loss", func() bool {
			if l.Check() != nil && lost.IsZero() {
				lost = time.Now()
			}
			return !lost.IsZero()
		})
		p.Acquired(e.afterFailure(e.Sec(8)))
		if !lost.Before(p.ReturnedAt) {
			e.Errorf("a reported the loss %v after b acquired the lock", lost.Sub(p.ReturnedAt))
		}
	})
}

// With AtLeast, renewals at the pace of the TTL keep the hold listed, do not shorten it,
// and detect a loss.
func TestAtLeastChecksForLoss(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", &holdfast.MutexOptions{TTL: e.Sec(2), AtLeast: e.Sec(50)})
		e.Sleep(e.Sec(5))
		hs, err := a.Holders(context.Background())
		if err != nil || len(hs) != 1 || !hs[0].Session && time.Until(hs[0].Until) < e.Sec(30) {
			e.Errorf("Holders = %+v, %v; want one hold with most of AtLeast left", hs, err)
		}
		e.Remove("k")
		_, cause := e.WaitEnded(l, e.Sec(5))
		e.WantErr(cause, holdfast.ErrLost)
	})
}
