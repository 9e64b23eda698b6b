package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// multi returns the Multi whose names are the letters of names.
func (c *client) multi(names string, o *holdfast.MultiOptions) *holdfast.Multi {
	return c.Multi(strings.Split(names, ""), o)
}

func noopMulti(context.Context, *holdfast.MultiLease) error { return nil }

func (e *env) lockAll(m *holdfast.Multi) *holdfast.MultiLease {
	e.Helper()
	l, err := m.Lock(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	return l
}

// A multiCall is a call of Multi.Lock in its own goroutine.
type multiCall struct {
	cancel context.CancelFunc
	done   chan struct{}
	lease  *holdfast.MultiLease
	err    error
}

func (e *env) startMulti(m *holdfast.Multi) *multiCall {
	ctx, cancel := context.WithCancel(e.Context())
	c := &multiCall{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.lease, c.err = m.Lock(ctx)
	}()
	synctest.Wait()
	return c
}

func (c *multiCall) returned() bool {
	synctest.Wait()
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// wantHeldNames fails the test unless the store holds exactly the given one-letter names.
func (e *env) wantHeldNames(c *client, want string) {
	e.Helper()
	if got := heldNames(e, c); got != want {
		e.Errorf("the held names are %q, want %q", got, want)
	}
}

func heldNames(e *env, c *client) (names string) {
	holders, err := c.Holders(e.Context())
	e.noErr(err)
	for _, h := range holders {
		names += h.Name
	}
	return names
}

func TestMultiAcquiresInOrderWithATokenPerName(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lockAll(a.multi("cabc", nil))
		var order string
		for _, ev := range a.events.of(holdfast.Acquired) {
			order += ev.Name
		}
		if order != "abc" || l.Lease("x") != nil {
			e.Errorf("acquired %q, want abc and no other lease", order)
		}
		for i, name := range []string{"a", "b", "c"} {
			carried, _ := holdfast.FromContext(l.Context(), name)
			if lease := l.Lease(name); lease != l.Leases()[i] || lease != carried || lease.Token() != e.holder(a, name).Token {
				e.Errorf("the lease on %s has the name %q and token %d", name, lease.Name(), lease.Token())
			}
		}
		e.noErr(l.Unlock())
		e.wantHeldNames(a, "")
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		e.wantErr(context.Cause(l.Context()), holdfast.ErrNotHeld)
	})
}

func TestFailedMultiHoldsNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		defer e.unlock(e.lock(b, "c", nil))
		a.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: time.Millisecond} })
		err := a.multi("abcd", nil).TryDo(e.Context(), noopMulti)
		if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || held.Name != "c" {
			e.Errorf("got %v, want that c is held", err)
		}
		e.wantHeldNames(b, "c")
		e.wantErr(a.multi("abc", &holdfast.MultiOptions{Wait: time.Second}).Do(e.Context(), noopMulti), holdfast.ErrHeld, context.DeadlineExceeded)
		e.wantHeldNames(b, "c")

		call := e.startMulti(a.multi("abc", nil))
		time.Sleep(time.Minute)
		e.wantHeldNames(b, "abc")
		if call.cancel(); !call.returned() {
			e.Fatal("a canceled call waits for its releases")
		}
		e.wantErr(call.err, holdfast.ErrHeld, context.Canceled)
		time.Sleep(time.Second)
		e.wantHeldNames(b, "c")
	})
}

func TestMultiWaitLimitsAllNamesTogether(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b, start := e.open(nil), e.open(nil), time.Now()
		first := e.lock(b, "a", nil)
		defer e.unlock(e.lock(b, "b", nil))
		time.AfterFunc(4*time.Second, func() { first.Unlock() })
		e.wantErr(a.multi("ab", &holdfast.MultiOptions{Wait: 5 * time.Second}).Do(e.Context(), noopMulti), holdfast.ErrHeld)
		if took := time.Since(start); took != 5*time.Second {
			e.Errorf("waited %v, want 5s", took)
		}
	})
}

func TestMultiIsLostWithAnyName(t *testing.T) {
	for _, name := range []string{"a", "b", "c"} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			err := a.multi("abc", nil).Do(e.Context(), func(ctx context.Context, l *holdfast.MultiLease) error {
				e.dropHold(a, name)
				<-ctx.Done()
				for _, err := range []error{context.Cause(ctx), context.Cause(l.Context()), l.Check()} {
					e.wantErr(err, holdfast.ErrLost)
					e.wantMessage(err, fmt.Sprintf("%q", name))
				}
				e.wantHeldNames(a, strings.Replace("abc", name, "", 1))
				return ctx.Err()
			})
			if !errors.Is(err, holdfast.ErrLost) || errors.Is(err, context.Canceled) {
				e.Errorf("Do returned %v, want only ErrLost", err)
			}
			e.wantHeldNames(a, "")
		})
	}
}

func TestMultiReportsALossThatOnlyTheReleaseFinds(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		err := a.multi("abc", nil).Do(e.Context(), func(context.Context, *holdfast.MultiLease) error {
			e.dropHold(a, "b")
			return nil
		})
		e.wantErr(err, holdfast.ErrLost)
		e.wantMessage(err, `"b"`)
	})
}

func TestMultiStartsAgainAfterALossWhileItWaits(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		blocker := e.lock(b, "c", nil)
		call := e.startMulti(a.multi("abc", nil))
		e.dropHold(a, "a")
		thief := e.lock(b, "a", nil)
		time.Sleep(11 * time.Second)
		e.wantHeldNames(b, "ac") // with b, the call would hold a name after the one it waits for
		e.unlock(blocker)
		e.unlock(thief)
		<-call.done
		e.noErr(errors.Join(call.err, call.lease.Check(), call.lease.Unlock()))
	})
}

func TestRevocationEndsTheWaitOfAMulti(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		defer e.unlock(e.lock(b, "c", nil))
		call := e.startMulti(a.multi("abc", nil))
		e.revoke(b, e.holder(b, "b"), nil)
		if !call.returned() || !errors.Is(call.err, holdfast.ErrRevoked) || errors.Is(call.err, context.Canceled) {
			e.Fatalf("got %v, want only ErrRevoked", call.err)
		}
		e.wantHeldNames(b, "c")
	})
}

func TestMultiMaxHoldCountsFromTheLastName(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		blocker := e.lock(b, "b", nil)
		call := e.startMulti(a.multi("ab", &holdfast.MultiOptions{MaxHold: 5 * time.Second}))
		time.Sleep(time.Minute)
		e.unlock(blocker)
		<-call.done
		start := time.Now()
		if got := time.Until(call.lease.Deadline()); got != 5*time.Second {
			e.Errorf("the deadline is in %v, want 5s", got)
		}
		e.wantEndsAt(call.lease.Lease("a"), start, 5*time.Second, holdfast.ErrMaxHold)
		e.wantErr(context.Cause(call.lease.Context()), holdfast.ErrMaxHold)
		e.noErr(call.lease.Unlock())
	})
}

func TestNestedMulti(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		outer := e.lockAll(a.multi("bc", nil))
		a.net.Forget()
		e.wantErr(a.multi("ac", nil).Do(outer.Context(), noopMulti), holdfast.ErrDeadlock)
		e.wantErr(a.Do(outer.Context(), "b", noop), holdfast.ErrDeadlock)
		if calls := a.net.Calls(); len(calls) != 0 {
			e.Errorf("got %+v, want no request", calls)
		}
		e.noErr(a.multi("cd", &holdfast.MultiOptions{Reentrant: true}).Do(outer.Context(), noopMulti))
		e.wantHeldNames(a, "bc")
		e.noErr(outer.Unlock())
	})
}

func TestMultiUnlockCanBeRepeated(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lockAll(a.multi("abcd", nil))
		a.net.Plan(func(c drivertest.Call) drivertest.Fault { return drivertest.Fault{LoseRequest: c.Name != "a"} })
		start := time.Now()
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrUnavailable) || time.Since(start) != 3*time.Second {
			e.Errorf("got %v after %v, want ErrUnavailable after 3s", err, time.Since(start))
		}
		a.net.Plan(nil)
		e.noErr(l.Unlock())
		e.wantHeldNames(a, "")
	})
}

func TestInvalidMultiSendsNoRequest(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		var many []string
		for i := range holdfast.MaxNames + 1 {
			many = append(many, fmt.Sprint(i))
		}
		for _, m := range []*holdfast.Multi{
			nil, {}, a.Multi(nil, nil), a.Multi(many, nil), a.Multi([]string{"a", "z{"}, nil), a.multi("ab", &holdfast.MultiOptions{TTL: -1}),
		} {
			l, err := m.Lock(e.Context())
			e.wantErr(err, holdfast.ErrInvalid)
			e.wantErr(m.TryDo(e.Context(), noopMulti), holdfast.ErrInvalid)
			for _, err := range []error{l.Check(), l.Unlock(), context.Cause(l.Context()), l.Lease("a").Check()} {
				e.wantErr(err, holdfast.ErrNotHeld)
			}
		}
		if calls := a.net.Calls(); len(calls) != 0 {
			e.Errorf("got %+v, want no request", calls)
		}
		e.noErr(a.Multi(slices.Repeat(many[1:], 2), nil).Do(e.Context(), noopMulti))
	})
}
