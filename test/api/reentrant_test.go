package api

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Nested acquires send no requests and share one token. The last Unlock releases the
// hold, whatever the order.
func TestReentrantAnyOrder(t *testing.T) {
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				m := a.Mutex("k", &holdfast.MutexOptions{Reentrant: true})
				ctx := e.Context()
				var ls []*holdfast.Lease
				for range 3 {
					l, err := m.Lock(ctx)
					if err != nil {
						t.Fatal(err)
					}
					ls = append(ls, l)
					ctx = l.Context()
				}
				if n := len(a.net.Calls()); n != 1 {
					t.Errorf("%d requests, want 1", n)
				}
				for i, at := range order {
					l := ls[at]
					if l.Token() != ls[0].Token() || l.Fingerprint() != ls[0].Fingerprint() {
						t.Errorf("lease at level %d has a different hold", at)
					}
					e.noErr(l.Check())
					e.unlock(l)
					e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
					e.wantErr(l.Check(), holdfast.ErrNotHeld)
					e.wantErr(l.Context().Err(), context.Canceled)
					e.wantErr(context.Cause(l.Context()), holdfast.ErrNotHeld)
					if free := e.free("k"); free != (i == 2) {
						t.Errorf("free = %v after %d unlocks", free, i+1)
					}
				}
			})
		})
	}
}

// Losing a hold ends all its nested leases with ErrLost.
func TestReentrantLoss(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		m := a.Mutex("k", &holdfast.MutexOptions{Reentrant: true})
		outer := e.lock(a, "k", ttlOptions)
		inner, err := m.TryLock(outer.Context())
		if err != nil {
			t.Fatal(err)
		}
		e.dropHold(a, "k")
		<-inner.Context().Done()
		e.wantErr(outer.Check(), holdfast.ErrLost)
		e.wantErr(inner.Unlock(), holdfast.ErrLost)
		e.wantErr(outer.Unlock(), holdfast.ErrLost)
		synctest.Wait()
		if n := len(a.events.of(holdfast.Lost)); n != 1 {
			t.Errorf("got %d Lost events, want 1 for the hold", n)
		}
	})
}

// Without Reentrant, acquiring a lock that the context already holds returns
// ErrDeadlock.
func TestDeadlock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		outer := e.lock(a, "k", nil)
		ctx := context.WithValue(outer.Bind(e.Context()), valueKey{}, 1)
		m := a.Mutex("k", nil)
		for what, lock := range map[string]func(context.Context) (*holdfast.Lease, error){"Lock": m.Lock, "TryLock": m.TryLock} {
			for how, ctx := range map[string]context.Context{
				"bound": ctx, "lease's": outer.Context(), "WithoutCancel": context.WithoutCancel(ctx),
			} {
				start := time.Now()
				_, err := lock(ctx)
				e.wantErr(err, holdfast.ErrHeld, holdfast.ErrDeadlock)
				var held *holdfast.HeldError
				if !errors.As(err, &held) || held.Owner != a.ID()[:8] || time.Since(start) > 0 {
					t.Errorf("%s with the %s context: %v after %v", what, how, err, time.Since(start))
				}
			}
		}
		err := a.Do(ctx, "k", func(context.Context, *holdfast.Lease) error { t.Error("the function ran"); return nil })
		e.wantErr(err, holdfast.ErrDeadlock)
		if n := len(a.net.Calls()); n != 1 {
			t.Errorf("%d requests, want 1", n)
		}
		l, err := a.Mutex("other", nil).Lock(ctx) // a different lock can be acquired
		if err != nil {
			t.Fatal(err)
		}
		_, err = m.Lock(l.Context()) // also through the inner lock's context
		e.wantErr(err, holdfast.ErrDeadlock)
		e.unlock(l)
		e.unlock(outer)
	})
}

// An ended lease in the context causes neither reentry nor ErrDeadlock.
func TestContextWithEndedLease(t *testing.T) {
	for _, reentrant := range []bool{false, true} {
		opts := &holdfast.MutexOptions{TTL: ttl, NoRenew: true, Reentrant: reentrant}
		inBubble(t, func(e *env) {
			a := e.open(nil)
			lost := e.lock(a, "k", opts)
			time.Sleep(ttl)
			l, err := a.Mutex("k", opts).Lock(context.WithoutCancel(lost.Context()))
			if err != nil {
				t.Fatal(err)
			}
			if l.Token() <= lost.Token() {
				t.Errorf("reentered a lost hold: token %d after %d", l.Token(), lost.Token())
			}
			e.unlock(l)
			l2, err := a.Mutex("k", opts).TryLock(context.WithoutCancel(l.Context()))
			if err != nil {
				t.Fatal(err)
			}
			if l2.Token() <= l.Token() {
				t.Errorf("reentered a released hold: token %d after %d", l2.Token(), l.Token())
			}
			e.unlock(l2)
			e.wantErr(lost.Unlock(), holdfast.ErrLost)
		})
	}
}

// Reentrancy is per client. Another client waits even if it uses the lease's
// context.
func TestContextWithOtherClientsLease(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", nil)
		_, err := b.Mutex("k", &holdfast.MutexOptions{Reentrant: true, Wait: time.Second}).Lock(l.Context())
		e.wantErr(err, holdfast.ErrHeld)
		if errors.Is(err, holdfast.ErrDeadlock) {
			t.Errorf("error %v must not match ErrDeadlock for another client's lease", err)
		}
		e.unlock(l)
	})
}

// Goroutines that share one lease's context still exclude each other on another
// lock.
func TestGoroutinesUnderOneContext(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		err := a.Do(e.Context(), "outer", func(ctx context.Context, _ *holdfast.Lease) error {
			inside, done := 0, make(chan error)
			for range 10 {
				go func() {
					done <- a.Do(ctx, "k", func(context.Context, *holdfast.Lease) error {
						inside++
						if inside > 1 {
							t.Errorf("%d goroutines hold the lock at once", inside)
						}
						time.Sleep(time.Second)
						inside--
						return nil
					})
				}()
			}
			for range 10 {
				if err := <-done; err != nil {
					t.Error(err)
				}
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// A nested acquire cannot change the hold's options.
func TestReentrantConflicts(t *testing.T) {
	outer := holdfast.MutexOptions{TTL: 10 * time.Second, MaxHold: time.Hour, AtLeast: time.Second, Margin: 2 * time.Second}
	for name, c := range map[string]struct {
		opts holdfast.MutexOptions
		ok   bool
	}{
		"defaults":          {holdfast.MutexOptions{}, true},
		"the same":          {outer, true},
		"waiting":           {holdfast.MutexOptions{Wait: 1, Patience: -1, MaxWaiters: 1}, true},
		"another TTL":       {holdfast.MutexOptions{TTL: 11 * time.Second}, false},
		"the default TTL":   {holdfast.MutexOptions{TTL: 30 * time.Second}, false},
		"NoRenew":           {holdfast.MutexOptions{NoRenew: true}, false},
		"another MaxHold":   {holdfast.MutexOptions{MaxHold: time.Minute}, false},
		"another AtLeast":   {holdfast.MutexOptions{AtLeast: 2 * time.Second}, false},
		"another Margin":    {holdfast.MutexOptions{Margin: 1}, false},
		"an invalid Margin": {holdfast.MutexOptions{Margin: -1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				l := e.lock(a, "k", &outer)
				c.opts.Reentrant = true
				inner, err := a.Mutex("k", &c.opts).Lock(l.Context())
				if c.ok && err != nil || !c.ok && !errors.Is(err, holdfast.ErrInvalid) {
					t.Errorf("nested Lock = %v, want success = %v", err, c.ok)
				}
				if err == nil {
					e.unlock(inner)
				}
				e.noErr(l.Check())
				e.unlock(l)
			})
		})
	}
}

// AtLeast belongs to the hold, so it applies even if a nested lease is released
// last.
func TestReentrantAtLeast(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.warmUp(b)
		start := time.Now()
		outer := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: time.Minute})
		inner, err := a.Mutex("k", &holdfast.MutexOptions{Reentrant: true}).Lock(outer.Context())
		if err != nil {
			t.Fatal(err)
		}
		e.unlock(outer)
		e.sleepTo(start, time.Second)
		e.unlock(inner)
		synctest.Wait()
		e.unlock(e.lock(b, "k", nil))
		if got := time.Since(start); got != time.Minute {
			t.Errorf("lock was held for %v, want 1m", got)
		}
	})
}

// valueHookContext is a context that calls f the first time Value finds a lease.
type valueHookContext struct {
	context.Context
	f func()
}

func (c *valueHookContext) Value(key any) any {
	v := c.Context.Value(key)
	if _, ok := v.(*holdfast.Lease); ok && c.f != nil {
		f := c.f
		c.f = nil
		f()
	}
	return v
}

// A lease that ends while Lock is looking it up causes neither reentry nor
// ErrDeadlock.
func TestLeaseEndsDuringLookup(t *testing.T) {
	for _, reentrant := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			outer := e.lock(a, "k", nil)
			ctx := &valueHookContext{context.WithoutCancel(outer.Context()), func() { e.unlock(outer) }}
			l, err := a.Mutex("k", &holdfast.MutexOptions{Reentrant: reentrant}).Lock(ctx)
			if err != nil {
				t.Fatalf("reentrant %v: %v", reentrant, err)
			}
			e.unlock(l)
		})
	}
}

// After the deadline every Unlock returns ErrLost, even if MaxHold ended the lease
// first.
func TestReentrantLossAfterMaxHold(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		outer := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, MaxHold: time.Second})
		inner, err := a.Mutex("k", &holdfast.MutexOptions{Reentrant: true}).Lock(outer.Context())
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(ttl)
		e.wantErr(inner.Unlock(), holdfast.ErrLost)
		e.wantErr(outer.Unlock(), holdfast.ErrLost)
	})
}
