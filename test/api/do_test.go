package api

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// noop is a function for Do that does nothing.
func noop(context.Context, *holdfast.Lease) error { return nil }

var errWork = errors.New("card declined")

// Do returns its function's error. It reports a lost lock as ErrLost, not as a
// canceled context.
func TestDoErrors(t *testing.T) {
	type call = func(ctx context.Context, l *holdfast.Lease) error
	untilEnd := func(ctx context.Context, _ *holdfast.Lease) error {
		<-ctx.Done()
		return ctx.Err()
	}
	lose := func(e *env, a *client, cancel context.CancelFunc) { e.dropHold(a, "k") }
	for _, c := range []struct {
		name   string
		opts   *holdfast.MutexOptions
		inject func(e *env, a *client, cancel context.CancelFunc) // runs after one second
		fn     call
		is     []error
		isNot  []error
	}{
		{name: "success", fn: func(context.Context, *holdfast.Lease) error { return nil }},
		{
			name: "fn fails", fn: func(context.Context, *holdfast.Lease) error { return errWork },
			is: []error{errWork}, isNot: []error{holdfast.ErrLost},
		},
		{
			name: "lost, fn returns ctx.Err", inject: lose, fn: untilEnd,
			is: []error{holdfast.ErrLost}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn wraps ctx.Err", inject: lose,
			fn: func(ctx context.Context, l *holdfast.Lease) error {
				return fmt.Errorf("charge: %w", untilEnd(ctx, l))
			},
			is: []error{holdfast.ErrLost}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn joins its error with ctx.Err", inject: lose,
			fn: func(ctx context.Context, l *holdfast.Lease) error {
				return errors.Join(errWork, fmt.Errorf("charge: %w", untilEnd(ctx, l)))
			},
			is: []error{holdfast.ErrLost, errWork}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn wraps a joined error", inject: lose,
			fn: func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				return fmt.Errorf("work: %w", errors.Join(errWork, ctx.Err()))
			},
			is: []error{holdfast.ErrLost, errWork}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn returns the cause", inject: lose,
			fn: func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				return context.Cause(ctx)
			},
			is: []error{holdfast.ErrLost}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn returns the result of Check", inject: lose,
			fn: func(ctx context.Context, l *holdfast.Lease) error {
				<-ctx.Done()
				return l.Check()
			},
			is: []error{holdfast.ErrLost}, isNot: []error{context.Canceled},
		},
		{
			name: "lost, fn fails", inject: lose,
			fn: func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				return errWork
			},
			is: []error{holdfast.ErrLost, errWork},
		},
		{
			name: "lost, no error", inject: lose,
			fn: func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				return nil
			},
			is: []error{holdfast.ErrLost},
		},
		{
			name: "loss detected at release", inject: lose,
			fn: func(context.Context, *holdfast.Lease) error {
				time.Sleep(2 * time.Second)
				return nil
			},
			is: []error{holdfast.ErrLost},
		},
		{
			name: "loss detected at release, fn fails", inject: lose,
			fn: func(context.Context, *holdfast.Lease) error {
				time.Sleep(2 * time.Second)
				return errWork
			},
			is: []error{holdfast.ErrLost, errWork},
		},
		{
			name: "past the deadline, no error", opts: &holdfast.MutexOptions{TTL: ttl, NoRenew: true},
			fn: func(context.Context, *holdfast.Lease) error {
				time.Sleep(leaseDuration)
				return nil
			},
			is: []error{holdfast.ErrLost},
		},
		{
			name: "canceled by the caller", fn: untilEnd,
			inject: func(_ *env, _ *client, cancel context.CancelFunc) { cancel() },
			is:     []error{context.Canceled}, isNot: []error{holdfast.ErrLost, holdfast.ErrNotHeld},
		},
		{
			name: "canceled by the caller and lost",
			inject: func(e *env, a *client, cancel context.CancelFunc) {
				e.dropHold(a, "k")
				cancel()
			},
			fn: untilEnd,
			is: []error{holdfast.ErrLost, context.Canceled},
		},
		{
			name: "MaxHold", opts: &holdfast.MutexOptions{MaxHold: time.Second}, fn: untilEnd,
			is: []error{holdfast.ErrMaxHold}, isNot: []error{context.Canceled, holdfast.ErrLost},
		},
		{
			name: "revoked", fn: untilEnd,
			inject: func(e *env, a *client, _ context.CancelFunc) {
				a.net.Break(e.Context(), "k", a.calls(drivertest.Try)[0].Owner, 1, false)
			},
			is: []error{holdfast.ErrRevoked}, isNot: []error{context.Canceled, holdfast.ErrLost},
		},
		{
			name: "client closed", fn: untilEnd,
			inject: func(e *env, a *client, _ context.CancelFunc) { a.Close(context.Background()) },
			is:     []error{holdfast.ErrClosed}, isNot: []error{context.Canceled, holdfast.ErrLost},
		},
		{
			name: "fn unlocks",
			fn:   func(_ context.Context, l *holdfast.Lease) error { return l.Unlock() },
		},
		{
			name: "fn unlocks and fails",
			fn: func(ctx context.Context, l *holdfast.Lease) error {
				l.Unlock()
				return context.Cause(ctx)
			},
			is: []error{holdfast.ErrNotHeld},
		},
		{
			name:   "release not confirmed",
			inject: func(_ *env, a *client, _ context.CancelFunc) { a.net.Partition(driver.ErrUnavailable) },
			fn: func(context.Context, *holdfast.Lease) error {
				time.Sleep(2 * time.Second)
				return nil
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				opts := c.opts
				if opts == nil {
					opts = ttlOptions
				}
				ctx, cancel := context.WithCancel(e.Context())
				defer cancel()
				if c.inject != nil {
					time.AfterFunc(time.Second, func() { c.inject(e, a, cancel) })
				}
				err := a.Mutex("k", opts).Do(ctx, c.fn)
				if len(c.is) == 0 && err != nil {
					t.Errorf("Do: %v", err)
				}
				e.wantErr(err, c.is...)
				for _, target := range c.isNot {
					if errors.Is(err, target) {
						t.Errorf("Do = %v, must not match %q", err, target)
					}
				}
				if lost := errors.Is(err, holdfast.ErrLost); lost && !strings.Contains(err.Error(), `"k"`) {
					t.Errorf("Do = %v, want the lock name in the error", err)
				}
				a.net.Heal()
				synctest.Sleep(2 * time.Second)
				if !e.free("k") {
					t.Error("lock is still held after Do")
				}
			})
		})
	}
}

// Do returns its function's error unwrapped.
func TestDoReturnsSameError(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		want := errors.New("mine")
		if err := a.Do(e.Context(), "k", func(context.Context, *holdfast.Lease) error { return want }); err != want {
			t.Errorf("Do = %#v, want the function's error unwrapped", err)
		}
	})
}

// Do reports an unconfirmed release only to the observer. An error would make the
// caller repeat work that succeeded.
func TestDoReleaseNotConfirmed(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		err := a.Do(e.Context(), "k", func(context.Context, *holdfast.Lease) error {
			a.net.Partition(driver.ErrUnavailable)
			return nil
		})
		if err != nil {
			t.Errorf("Do = %v, want nil", err)
		}
		released := a.events.of(holdfast.Released)
		if len(released) != 1 || !errors.Is(released[0].Err, holdfast.ErrUnavailable) {
			t.Errorf("Released events = %v, want one with ErrUnavailable", released)
		}
		a.net.Heal()
	})
}

// Do releases the lock if its function panics or calls runtime.Goexit.
func TestDoUnwinds(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		func() {
			defer func() {
				if r := recover(); r != "oops" {
					t.Errorf("recovered %v, want oops", r)
				}
			}()
			a.Do(e.Context(), "k", func(context.Context, *holdfast.Lease) error { panic("oops") })
		}()
		if !e.free("k") {
			t.Error("lock is still held after a panic")
		}
		ended := make(chan bool)
		go func() {
			defer close(ended)
			a.Do(e.Context(), "k", func(context.Context, *holdfast.Lease) error {
				runtime.Goexit()
				return nil
			})
		}()
		<-ended
		if !e.free("k") {
			t.Error("lock is still held after Goexit")
		}
	})
}

// Do passes its function the caller's context, bound to the lease.
func TestDoContext(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		ctx, cancel := context.WithTimeout(context.WithValue(e.Context(), valueKey{}, "v"), time.Minute)
		defer cancel()
		var kept context.Context
		err := a.Do(ctx, "k", func(ctx context.Context, l *holdfast.Lease) error {
			kept = ctx
			if at, ok := ctx.Deadline(); !ok || time.Until(at) != time.Minute {
				t.Errorf("Deadline = %v, %v; want one minute from now", at, ok)
			}
			if got, _ := holdfast.FromContext(ctx, "k"); got != l || ctx.Value(valueKey{}) != "v" {
				t.Errorf("FromContext = %v, Value = %v; want the lease and v", got, ctx.Value(valueKey{}))
			}
			return ctx.Err()
		})
		if err != nil {
			t.Error(err)
		}
		e.wantErr(kept.Err(), context.Canceled) // the context ends when Do returns
	})
}

// TryDo runs its function only if the lock is free.
func TestTryDo(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		ran := 0
		fn := func(context.Context, *holdfast.Lease) error { ran++; return errWork }
		e.wantErr(b.Mutex("k", nil).TryDo(e.Context(), fn), errWork)
		l := e.lock(a, "k", nil)
		start := time.Now()
		err := b.Mutex("k", nil).TryDo(e.Context(), fn)
		var held *holdfast.HeldError
		if !errors.As(err, &held) || ran != 1 || time.Since(start) > 0 {
			t.Errorf("TryDo = %v after %v with %d runs, want an immediate HeldError and 1 run", err, time.Since(start), ran)
		}
		e.unlock(l)
		ctx, cancel := context.WithCancel(e.Context())
		cancel()
		e.wantErr(b.Mutex("k", nil).TryDo(ctx, fn), context.Canceled)
		e.wantErr(b.Mutex("k", nil).Do(ctx, fn), context.Canceled)
		if ran != 1 {
			t.Error("the function ran with a canceled context")
		}
	})
}

// An observer stands in for a pause of the process between the grant and the call.
func TestDoCallsNoFunctionWithAnEndedLease(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(e.srv.Store(), &holdfast.Options{Observer: func(_ context.Context, ev holdfast.Event) {
			if ev.Kind == holdfast.Acquired {
				time.Sleep(2 * time.Second)
			}
		}})
		e.noErr(err)
		defer c.Close(e.Context())
		fn := func(context.Context, *holdfast.Lease) error {
			e.Error("the function was called")
			return nil
		}
		ctx := e.Context()
		e.wantErr(c.Mutex("k", &holdfast.MutexOptions{TTL: time.Second, NoRenew: true}).Do(ctx, fn), holdfast.ErrLost)
		e.wantErr(c.RWMutex("k", &holdfast.RWMutexOptions{MaxHold: time.Second}).RDo(ctx, fn), holdfast.ErrMaxHold)
		e.wantErr(c.Semaphore("k", 1, &holdfast.SemaphoreOptions{MaxHold: time.Second}).TryDo(ctx, 1, fn), holdfast.ErrMaxHold)
		e.wantErr(errorOf(c.Once("k", time.Hour, &holdfast.OnceOptions{MaxHold: time.Second}).Do(ctx, fn)), holdfast.ErrMaxHold)
		if !e.free("k") {
			e.Error("the lock is still held")
		}
		if _, err := admin.Of(c).Record(ctx, "k"); err == nil {
			e.Error("the run was recorded")
		}
	})
}
