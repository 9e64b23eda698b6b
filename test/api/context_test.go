package api

import (
	"context"
	"errors"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

type (
	valueKey struct{}
	otherKey struct{}
)

// Lock's context limits only the wait. The lease's context inherits its values, but
// not its deadline or cancellation.
func TestLeaseContext(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		ctx, cancel := context.WithTimeout(context.WithValue(e.Context(), valueKey{}, "v"), time.Second)
		l, err := a.Mutex("k", nil).Lock(ctx)
		if err != nil {
			t.Fatal(err)
		}
		cancel()
		time.Sleep(time.Hour)
		c := l.Context()
		if c.Err() != nil || c.Value(valueKey{}) != "v" {
			t.Errorf("lease context: Err = %v, Value = %v; want nil, v", c.Err(), c.Value(valueKey{}))
		}
		if at, ok := c.Deadline(); ok {
			t.Errorf("lease context inherited the deadline %v", at)
		}
		if got, ok := holdfast.FromContext(c, "k"); !ok || got != l {
			t.Errorf("FromContext = %v, %v; want the lease", got, ok)
		}
		e.unlock(l)
		select {
		case <-c.Done():
		default:
			t.Error("lease context is not done after Unlock")
		}
		e.wantErr(c.Err(), context.Canceled)
		e.wantErr(context.Cause(c), holdfast.ErrNotHeld)
		if _, ok := holdfast.FromContext(c, "k"); ok {
			t.Error("FromContext returns an unlocked lease")
		}
	})
}

// A bound context ends with its parent or with the lease, and keeps the first cause.
func TestBind(t *testing.T) {
	stop := errors.New("stop")
	inBubble(t, func(e *env) {
		a := e.open(nil)
		parent, cancel := context.WithCancelCause(context.WithValue(e.Context(), valueKey{}, "parent"))
		l, err := a.Mutex("k", nil).Lock(context.WithValue(e.Context(), valueKey{}, "call"))
		if err != nil {
			t.Fatal(err)
		}
		first, second := l.Bind(parent), l.Bind(e.Context())
		if v := first.Value(valueKey{}); v != "parent" {
			t.Errorf("value %v, want the parent's", v)
		}
		cancel(stop)
		<-first.Done()
		e.wantErr(context.Cause(first), stop)
		e.wantErr(first.Err(), context.Canceled)
		e.noErr(second.Err())
		e.noErr(l.Check())

		ended := l.Bind(parent) // the parent has already ended
		<-ended.Done()
		e.wantErr(context.Cause(ended), stop)

		e.dropHold(a, "k")
		<-second.Done()
		e.wantErr(context.Cause(second), holdfast.ErrLost)
		e.wantErr(context.Cause(first), stop) // unchanged by the loss

		late := l.Bind(e.Context()) // the lease has already ended
		<-late.Done()
		e.wantErr(late.Err(), context.Canceled)
		e.wantErr(context.Cause(late), holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// Contexts derived from a lease's context end with it and report the same cause.
func TestDerivedContexts(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
		long, cancelLong := context.WithTimeout(l.Context(), time.Hour)
		defer cancelLong()
		short, cancelShort := context.WithTimeout(l.Bind(e.Context()), time.Second)
		defer cancelShort()
		deep := context.WithValue(context.WithValue(long, valueKey{}, 1), otherKey{}, 2)
		called := make(chan time.Duration, 1)
		context.AfterFunc(deep, func() { called <- time.Since(start) })

		<-short.Done()
		e.wantErr(short.Err(), context.DeadlineExceeded)
		e.noErr(l.Check())
		<-deep.Done()
		if got := time.Since(start); got != leaseDuration {
			t.Errorf("a derived context ended after %v, want %v", got, leaseDuration)
		}
		e.wantErr(deep.Err(), context.Canceled)
		e.wantErr(context.Cause(deep), holdfast.ErrLost)
		if at := <-called; at != leaseDuration {
			t.Errorf("AfterFunc ran after %v", at)
		}
	})
}

// FromContext finds nested leases by lock name.
func TestFromContext(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		find := func(ctx context.Context, name string, want *holdfast.Lease) {
			t.Helper()
			if got, ok := holdfast.FromContext(ctx, name); got != want || ok != (want != nil) {
				t.Errorf("FromContext %q: %v, %v", name, got, ok)
			}
		}
		find(e.Context(), "outer", nil)
		outer := e.lock(a, "outer", nil)
		inner, err := b.Mutex("inner", nil).Lock(outer.Context()) // the leases may belong to different clients
		if err != nil {
			t.Fatal(err)
		}
		ctx := context.WithoutCancel(inner.Bind(outer.Bind(e.Context())))
		find(ctx, "outer", outer)
		find(ctx, "inner", inner)
		find(ctx, "other", nil)
		find(inner.Context(), "outer", outer)
		find(outer.Context(), "inner", nil)

		again, err := a.Mutex("outer", &holdfast.MutexOptions{Reentrant: true}).Lock(outer.Bind(ctx))
		if err != nil {
			t.Fatal(err)
		}
		find(again.Context(), "outer", again)
		deep := context.WithoutCancel(again.Context())
		e.unlock(again)
		find(deep, "outer", outer) // the inner lease has ended, the outer has not
		e.unlock(outer)
		find(deep, "outer", nil)
		find(deep, "inner", inner)
		e.unlock(inner)
	})
}

// Leases and bound contexts need no goroutines. A long-lived lease does not
// accumulate bound contexts whose parents have ended.
func TestContextsDoNotLeak(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		synctest.Wait()
		before := runtime.NumGoroutine()
		parent, cancel := context.WithCancel(e.Context())
		kept := make([]context.Context, 0, 2000)
		for range 1000 {
			child, stop := context.WithCancel(l.Bind(parent))
			defer stop()
			kept = append(kept, child, context.WithValue(l.Context(), valueKey{}, 1))
		}
		synctest.Wait()
		if n := runtime.NumGoroutine() - before; n > 0 {
			t.Errorf("%d contexts started %d goroutines, want none", len(kept), n)
		}
		cancel()
		for range 10_000 { // simulates a leader that serves many requests
			request, done := context.WithCancel(e.Context())
			l.Bind(request)
			done()
		}
		if n := contextsOf(l); n > 1000 {
			t.Errorf("lease retains %d bound contexts whose parents have ended", n)
		}
		e.unlock(l)
		runtime.KeepAlive(kept)
	})
}

// Unlock works after the context passed to Lock is canceled.
func TestUnlockAfterContextCanceled(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		ctx, cancel := context.WithCancel(e.Context())
		l, err := a.Mutex("k", nil).Lock(ctx)
		if err != nil {
			t.Fatal(err)
		}
		cancel()
		e.unlock(l)
		if !e.free("k") {
			t.Error("lock is still held after Unlock")
		}
	})
}

// Unlock waits for an unresponsive store for at most 3 s, and never past the
// deadline.
func TestUnlockIsBounded(t *testing.T) {
	for _, c := range []struct{ at, took time.Duration }{
		{0, 3 * time.Second},
		{leaseDuration - 3*time.Second, 3 * time.Second},
		{leaseDuration - time.Second, time.Second},
		{leaseDuration, 0},
	} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			start := time.Now()
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
			a.net.Partition(nil)
			time.Sleep(time.Until(start.Add(c.at)))
			calledAt := time.Now()
			err := l.Unlock()
			if took := time.Since(calledAt); took != c.took {
				t.Errorf("Unlock after %v took %v, want %v", c.at, took, c.took)
			}
			if c.at == leaseDuration {
				e.wantErr(err, holdfast.ErrLost)
			} else {
				e.wantErr(err, holdfast.ErrUnavailable)
			}
			if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, driver.ErrUnknown) {
				t.Errorf("error %v must not match context.DeadlineExceeded or ErrUnknown", err)
			}
			a.net.Heal()
		})
	}
}

// Acquiring with a lost lease's context returns an error that matches both
// context.Canceled and ErrLost.
func TestLockUnderALostLease(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "outer", &holdfast.MutexOptions{TTL: time.Second, NoRenew: true})
		time.Sleep(2 * time.Second)
		_, err := a.Mutex("inner", nil).Lock(l.Context())
		e.wantErr(err, context.Canceled, holdfast.ErrLost)
		_, err = a.Mutex("inner", nil).TryLock(l.Context())
		e.wantErr(err, context.Canceled, holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}
