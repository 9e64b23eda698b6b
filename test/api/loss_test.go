package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// wantLoss checks that err matches only ErrLost, gives the reason, and has at most one
// remedy.
func (e *env) wantLoss(err error, reason string) {
	e.Helper()
	for name, s := range sentinels {
		if got := errors.Is(err, s); got != (s == holdfast.ErrLost) {
			e.Errorf("errors.Is(%q, %s) = %v", err, name, got)
		}
	}
	if text := fmt.Sprint(err); !strings.Contains(text, "lock lost: "+reason) || strings.Count(text, ";") > 1 {
		e.Errorf("error = %q, want the reason %q and at most one remedy", text, reason)
	}
}

// Every report of a loss gives the same cause.
func TestLossGivesCause(t *testing.T) {
	for _, c := range []struct {
		reason  string
		noRenew bool
		fault   func(*env, *client, *machine)
	}{
		{"the machine was suspended for 1h0m0s", false, func(_ *env, _ *client, m *machine) { m.suspend(time.Hour) }},
		{"the last renewal failed: " + errFull.Error(), false, func(_ *env, a *client, _ *machine) { a.net.Partition(errFull) }},
		{"the last renewal failed: store unreachable: no reply within 3s", false, func(_ *env, a *client, _ *machine) { a.net.Partition(nil) }},
		{"the lease reached the end of its TTL with NoRenew", true, func(*env, *client, *machine) {}},
		{"the store no longer has this hold", false, func(e *env, a *client, _ *machine) { e.dropHold(a, "k") }},
		{"the last renewal failed: " + errLoading.Error(), false, func(_ *env, a *client, m *machine) {
			m.suspend(ttl / 2) // the lease survives this, so it is not the cause
			time.Sleep(ttl)
			a.net.Partition(errLoading)
		}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			onMachine(t, time.Minute, func(e *env, a *client, m *machine) {
				l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: c.noRenew})
				c.fault(e, a, m)
				time.Sleep(time.Minute)
				e.wantLoss(context.Cause(l.Context()), c.reason)
				e.wantLoss(l.Check(), c.reason)
				e.wantLoss(l.Extend(e.Context(), ttl), c.reason)
				e.wantLoss(l.Unlock(), c.reason)
				e.wantLoss(a.events.of(holdfast.Lost)[0].Err, c.reason)
				e.wantLoss(a.events.of(holdfast.Released)[0].Err, c.reason)
			})
		})
	}
}

// A store may keep a lost lock closed until its release, and the process may exit after Unlock.
func TestUnlockWaitsForTheReleaseOfAReportedLoss(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: 3 * time.Second} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lock(a, "k", nil)
			e.dropHold(a, "k")
			<-l.Context().Done()
			a.net.Next(drivertest.Release, drivertest.Fault{Before: delay})
			start := time.Now()
			e.wantErr(l.Unlock(), holdfast.ErrLost)
			if took := time.Since(start); took != want {
				e.Errorf("Unlock took %v with a release of %v, want %v", took, delay, want)
			}
		})
	}
}

// An observer that blocks stops the renewer's timers, as a pause of the process does.
func TestLossAfterPause(t *testing.T) {
	inBubble(t, func(e *env) {
		c, err := holdfast.New(e.srv.Store(), &holdfast.Options{Observer: func(_ context.Context, ev holdfast.Event) {
			if ev.Kind == holdfast.Lost && ev.Name == "pause" {
				time.Sleep(time.Minute)
			}
		}})
		e.noErr(err)
		defer c.Close(e.Context())
		defer e.lock(&client{Client: c}, "pause", &holdfast.MutexOptions{MaxHold: time.Second}).Unlock()
		err = c.Do(e.Context(), "k", func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return ctx.Err()
		})
		e.wantLoss(err, "the process was paused or stalled for at least 51s") // a renewal was due at 10s
	})
}

// Do adds ErrLost to the first cause exactly if another owner could acquire the lock.
func TestDoReportsLaterLoss(t *testing.T) {
	revoke := func(now bool) func(*env, *client) {
		return func(e *env, a *client) {
			h, _ := a.Holder(e.Context(), "k")
			e.noErr(a.Revoke(e.Context(), h, &holdfast.RevokeOptions{Now: now}))
		}
	}
	for name, c := range map[string]struct {
		end   func(*env, *client)
		cause error
	}{
		"MaxHold":    {func(*env, *client) {}, holdfast.ErrMaxHold},
		"Revoke":     {revoke(false), holdfast.ErrRevoked},
		"Revoke now": {revoke(true), holdfast.ErrRevoked},
		"Close":      {func(_ *env, a *client) { go a.Close(context.Background()) }, holdfast.ErrClosed},
	} {
		for _, work := range []time.Duration{2 * time.Second, time.Minute} {
			t.Run(name+"/"+work.String(), func(t *testing.T) {
				inBubble(t, func(e *env) {
					a, overlap := e.open(nil), false
					m := a.Mutex("k", &holdfast.MutexOptions{MaxHold: time.Second})
					err := m.Do(e.Context(), func(_ context.Context, l *holdfast.Lease) error {
						c.end(e, a)
						time.Sleep(work)
						overlap = e.free("k")
						return l.Check()
					})
					t.Log(err)
					e.wantErr(err, c.cause)
					if errors.Is(err, holdfast.ErrLost) != overlap {
						t.Errorf("Do = %v, with overlap %v", err, overlap)
					}
				})
			})
		}
	}
}

func TestAtLeastDetectsLossEarly(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, AtLeast: time.Hour})
		e.sleepTo(start, 2*time.Hour)
		e.dropHold(a, "k")
		e.wantEndsAt(l, start, 2*time.Hour+renewInterval, holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// Checks for a loss move neither the expiry nor the deadline.
func TestAtLeastIsNotProlongedByChecks(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: time.Hour, Margin: 25 * time.Minute})
		deadline := l.Deadline()
		e.sleepTo(start, 19*time.Minute)
		h, err := a.Holder(e.Context(), "k")
		if err != nil || h.Until.Sub(start) != time.Hour || !l.Deadline().Equal(deadline) {
			t.Errorf("expiry at %v (%v), deadline moved by %v; want 1h and 0s", h.Until.Sub(start), err, l.Deadline().Sub(deadline))
		}
		e.sleepTo(start, 20*time.Minute)
		if moved := l.Deadline().Sub(deadline); moved != 20*time.Minute {
			t.Errorf("deadline moved by %v after a third of AtLeast, want 20m", moved)
		}
		e.unlock(l)
	})
}
