package api

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Extend makes the lease last at least the given time from now. It sends a request
// only if the current deadline is too early.
func TestExtend(t *testing.T) {
	for _, noRenew := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			start := time.Now()
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: noRenew})
			e.sleepTo(start, time.Second)
			for _, d := range []time.Duration{1, time.Second, leaseDuration - time.Second} {
				if err := l.Extend(e.Context(), d); err != nil {
					t.Errorf("Extend %v: %v", d, err)
				}
			}
			if n := len(a.calls(drivertest.Renew)); n > 0 || l.Deadline().Sub(start) != leaseDuration {
				t.Errorf("no-op extensions sent %d requests and left the deadline at %v", n, l.Deadline().Sub(start))
			}
			for _, d := range []time.Duration{leaseDuration - time.Second + 1, leaseDuration, time.Minute, time.Hour} {
				calledAt := time.Now()
				if err := l.Extend(e.Context(), d); err != nil {
					t.Errorf("Extend %v: %v", d, err)
				}
				if got := l.Deadline().Sub(calledAt); got < d || got > d+d/50+2*time.Second {
					t.Errorf("Extend %v: the lease lasts %v", d, got)
				}
			}
			until := l.Deadline()
			if err := l.Extend(e.Context(), time.Minute); err != nil || !l.Deadline().Equal(until) {
				t.Errorf("a shorter extension: %v, deadline moved by %v", err, l.Deadline().Sub(until))
			}
			e.sleepTo(start, time.Hour)
			if err := l.Check(); err != nil {
				t.Error(err)
			}
			if noRenew {
				e.wantEndsAt(l, start, until.Sub(start), holdfast.ErrLost)
				return
			}
			e.sleepTo(start, 2*time.Hour)
			e.unlock(l)
		})
	}
}

// Renewals keep their usual interval after an extension, so a loss is still detected
// promptly.
func TestExtendedLeaseIsLost(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl})
		if err := l.Extend(e.Context(), time.Hour); err != nil {
			t.Fatal(err)
		}
		e.sleepTo(start, 10*ttl+time.Second)
		e.dropHold(a, "k")
		e.wantEndsAt(l, start, 10*ttl+ttl/3, holdfast.ErrLost)
	})
}

// An extended lease survives an outage longer than the TTL, and renewal resumes
// afterwards.
func TestExtendedLeaseOutlastsOutage(t *testing.T) {
	for name, netErr := range map[string]error{"unresponsive": nil, "refused": driver.ErrUnavailable, "broken": driver.ErrUnknown} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", ttlOptions)
				if err := l.Extend(e.Context(), time.Minute); err != nil {
					t.Fatal(err)
				}
				a.net.Partition(netErr)
				e.sleepTo(start, 50*time.Second)
				if err := l.Check(); err != nil {
					t.Errorf("after 50s without the store: %v", err)
				}
				a.net.Heal()
				e.sleepTo(start, 2*time.Minute)
				e.unlock(l)
			})
		})
	}
}

func TestExtendBadValues(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		until := l.Deadline()
		for _, d := range []time.Duration{0, -1, -time.Hour, math.MinInt64, 20 * 365 * 24 * time.Hour, math.MaxInt64} {
			e.wantErr(l.Extend(e.Context(), d), holdfast.ErrInvalid)
		}
		if !l.Deadline().Equal(until) || len(a.calls(drivertest.Renew)) > 0 {
			t.Error("an invalid extension sent a request or moved the deadline")
		}
		e.unlock(l)
		e.wantErr(l.Extend(e.Context(), time.Second), holdfast.ErrNotHeld)
	})
}

// An extension is capped at MaxHold.
func TestExtendMaxHold(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, MaxHold: time.Minute})
		for _, d := range []time.Duration{time.Hour, math.MaxInt64} {
			if err := l.Extend(e.Context(), d); err != nil {
				t.Errorf("Extend %v: %v", d, err)
			}
			if got := l.Deadline().Sub(start); got != time.Minute {
				t.Errorf("Extend %v: the lease lasts %v, want MaxHold: 1m", d, got)
			}
		}
		e.wantEndsAt(l, start, time.Minute, holdfast.ErrMaxHold)
		e.wantErr(l.Extend(e.Context(), time.Second), holdfast.ErrMaxHold)
		e.unlock(l)
	})
}

// A renewal that was sent before Extend was called does not satisfy the extension.
func TestExtendDuringRenewal(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		a.net.Next(drivertest.Renew, drivertest.Fault{After: 2 * time.Second})
		e.sleepTo(start, renewInterval+time.Second)
		calledAt := time.Now()
		if err := l.Extend(e.Context(), leaseDuration-1); err != nil {
			t.Fatal(err)
		}
		if got := l.Deadline().Sub(calledAt); got < leaseDuration-1 {
			t.Errorf("the lease lasts %v, want at least %v", got, leaseDuration-1)
		}
		if took := time.Since(calledAt); took != time.Second {
			t.Errorf("Extend took %v, want the rest of the renewal: 1s", took)
		}
		e.unlock(l)
	})
}

// Concurrent extensions share requests, and each gets at least its requested
// duration.
func TestExtendConcurrently(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", ttlOptions)
		a.net.Plan(func(drivertest.Call) drivertest.Fault {
			return drivertest.Fault{Before: 100 * time.Millisecond, After: 100 * time.Millisecond}
		})
		calledAt := time.Now()
		done := make(chan bool)
		for i := range 100 {
			d := time.Duration(i+1) * time.Minute
			go func() {
				defer func() { done <- true }()
				if err := l.Extend(e.Context(), d); err != nil {
					t.Errorf("Extend %v: %v", d, err)
				}
				if got := l.Deadline().Sub(calledAt); got < d {
					t.Errorf("Extend %v: the lease lasts %v", d, got)
				}
			}()
		}
		for range 100 {
			<-done
		}
		if n := len(a.calls(drivertest.Renew)); n > 2 {
			t.Errorf("100 extensions made %d requests, want 1 or 2", n)
		}
		e.unlock(l)
	})
}

// If the store is unreachable, Extend returns an error and leaves the lease
// unchanged.
func TestExtendPartition(t *testing.T) {
	for name, netErr := range map[string]error{"unresponsive": nil, "refused": driver.ErrUnavailable, "broken": driver.ErrUnknown} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				start := time.Now()
				l := e.lock(a, "k", ttlOptions)
				a.net.Partition(netErr)
				err := l.Extend(e.Context(), time.Minute)
				e.wantErr(err, holdfast.ErrUnavailable)
				if errors.Is(err, holdfast.ErrUnknown) || errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("Extend = %v, must not match ErrUnknown or context.DeadlineExceeded", err)
				}
				if took := time.Since(start); took > renewInterval {
					t.Errorf("Extend took %v, want at most one request: %v", took, renewInterval)
				}
				e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
				a.net.Heal()
			})
		})
	}
}

// Extend returns when its context or its lease ends.
func TestExtendEnds(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", ttlOptions)
		a.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 2 * time.Second} })
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		calledAt := time.Now()
		e.wantErr(l.Extend(ctx, time.Minute), context.DeadlineExceeded)
		if took := time.Since(calledAt); took != time.Second {
			t.Errorf("Extend took %v, want 1s", took)
		}
		synctest.Sleep(time.Second) // the late reply still extends the lease
		if got := l.Deadline().Sub(calledAt); got < time.Minute {
			t.Errorf("the lease lasts %v, want a minute", got)
		}

		ended := make(chan error)
		go func() { ended <- l.Extend(e.Context(), time.Hour) }()
		synctest.Wait()
		e.unlock(l)
		e.wantErr(<-ended, holdfast.ErrNotHeld)
	})
}

// Extend grants the full duration even though the clock advances during the call,
// which does not happen in synctest.
func TestExtendInRealTime(t *testing.T) {
	c, err := memstore.New(memstore.NewServer(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	calledAt := time.Now()
	if err := l.Extend(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}
	if got := l.Deadline().Sub(calledAt); got < time.Hour {
		t.Errorf("the lease lasts %v, want an hour", got)
	}
}

func TestExtendFailsIfTheStoreConfirmsLess(t *testing.T) {
	inBubble(t, func(e *env) {
		l := e.lock(e.openOn(stingyStore{e.srv.Store()}, nil), "k", nil)
		e.wantErr(l.Extend(e.Context(), time.Hour), holdfast.ErrUnavailable)
		e.unlock(l)
	})
}

type stingyStore struct{ driver.Store }

func (s stingyStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		v.TTL /= 2
		done(i, v, err)
	})
}
