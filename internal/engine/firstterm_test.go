package engine_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const firstTerm = 5 * time.Second

// firstTermStore confirms only a first term for a notified grant, as Redis does.
type firstTermStore struct {
	driver.Store
	cutOff bool // renewals fail
}

func (s firstTermStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Queue, p.FirstTerm = true, firstTerm
	return p
}

func (s firstTermStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.Store.Try(ctx, r)
	if r.Handoff {
		g.Validity.TTL = min(g.Validity.TTL, firstTerm)
	}
	return g, err
}

func (s firstTermStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	if !s.cutOff {
		s.Store.Renew(ctx, hs, done)
		return
	}
	for i := range hs {
		done(i, driver.Validity{}, driver.ErrUnavailable)
	}
}

// holdOnce makes c hold a lock for the given time.
func (e *env) holdOnce(c *client, d time.Duration) {
	l := e.lock(c, "earlier", nil)
	time.Sleep(d)
	e.unlock(l)
}

// handOff returns the lease that c gets after it has waited for the given time.
func (e *env) handOff(c *client, o *holdfast.MutexOptions, wait time.Duration) *holdfast.Lease {
	first := e.lock(e.open(nil), "k", nil)
	next := e.startCall(c, o)
	time.Sleep(wait)
	e.unlock(first)
	return next.lease()
}

func TestOnlyBriefHoldsStartWithFirstTerm(t *testing.T) {
	const brief = time.Millisecond
	for name, c := range map[string]struct {
		options             holdfast.MutexOptions
		earlier, idle, wait time.Duration
		confirm             bool
	}{
		"brief":                   {earlier: brief},
		"long TTL, short margin":  {options: holdfast.MutexOptions{TTL: time.Minute, Margin: time.Second}, earlier: brief},
		"TTL within the term":     {options: holdfast.MutexOptions{TTL: firstTerm}},
		"first lock":              {confirm: true},
		"after a long hold":       {earlier: time.Second, confirm: true},
		"long after a brief hold": {earlier: brief, idle: firstTerm, confirm: true},
		"old request":             {earlier: brief, wait: time.Second, confirm: true},
		"long margin":             {options: holdfast.MutexOptions{Margin: 4 * time.Second}, earlier: brief, confirm: true},
		"NoRenew":                 {options: holdfast.MutexOptions{NoRenew: true, TTL: 2 * time.Hour, Margin: time.Second}, earlier: brief, confirm: true},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				b := e.openOn(firstTermStore{Store: e.srv.Store()}, nil)
				if c.earlier > 0 {
					e.holdOnce(b, c.earlier)
				}
				time.Sleep(c.idle)
				l := e.handOff(b, &c.options, c.wait)
				if left := time.Until(l.Deadline()); b.confirmed() != c.confirm || (left > firstTerm) != c.confirm {
					e.Errorf("confirmed = %v with %v left, want %v", b.confirmed(), left, c.confirm)
				}
				time.Sleep(101 * time.Millisecond)
				if left := time.Until(l.Deadline()); left < 4*time.Second {
					e.Errorf("%v left after the first renewal", left)
				}
				time.Sleep(time.Hour)
				e.unlock(l)
			})
		})
	}
}

func TestBriefHoldOnFirstTermNeedsNoRenewal(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.openOn(firstTermStore{Store: e.srv.Store()}, nil)
		e.holdOnce(b, 0)
		l := e.handOff(b, nil, 0)
		time.Sleep(99 * time.Millisecond)
		e.unlock(l)
		if n := len(b.calls(drivertest.Renew)); n > 0 || b.confirmed() {
			e.Errorf("%d renewals, confirmed = %v; want no request", n, b.confirmed())
		}
	})
}

func TestExtendEndsFirstTerm(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.openOn(firstTermStore{Store: e.srv.Store()}, nil)
		e.holdOnce(b, 0)
		l := e.handOff(b, nil, 0)
		if e.noErr(l.Extend(e.Context(), 10*time.Second)); time.Until(l.Deadline()) < 10*time.Second {
			e.Errorf("%v left after Extend", time.Until(l.Deadline()))
		}
		e.unlock(l)
	})
}

func TestFirstTermKeepsTheWholeMargin(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.openOn(firstTermStore{e.srv.Store(), true}, nil)
		e.holdOnce(b, 0)
		requested := time.Now()
		l := e.handOff(b, nil, 500*time.Millisecond)
		<-l.Context().Done()
		if gap := firstTerm - time.Since(requested); gap < l.Margin() {
			e.Errorf("the lease ended %v before the first term, want at least %v", gap, l.Margin())
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}
