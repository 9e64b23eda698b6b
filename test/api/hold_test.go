package api

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// AtLeast keeps the lock held after an early Unlock. The minimum hold is measured
// from when the grant was received.
func TestAtLeast(t *testing.T) {
	const minHold = time.Minute
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.warmUp(b)
		a.net.Next(drivertest.Try, drivertest.Fault{After: 2 * time.Second})
		l := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: minHold})
		granted := time.Now()
		if got := a.calls(drivertest.Try)[0].Request.TTL; got != minHold {
			t.Errorf("requested TTL = %v, want %v", got, minHold)
		}
		e.sleepTo(granted, 10*time.Second)
		e.unlock(l)
		e.wantErr(l.Check(), holdfast.ErrNotHeld)

		_, err := b.Mutex("k", nil).TryLock(e.Context())
		var held *holdfast.HeldError
		if !errors.As(err, &held) || !held.Resting || !held.Until.Equal(granted.Add(minHold)) {
			e.Fatalf("TryLock = %+v, want a minimum hold until a minute after the grant", err)
		}
		if h, err := b.Holder(e.Context(), "k"); err != nil || !h.Resting || !h.Until.Equal(granted.Add(minHold)) {
			t.Errorf("Holder: %+v, %v", h, err)
		}
		for _, c := range []*client{a, b} { // the previous holder is excluded too
			if _, err := c.Mutex("k", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
				t.Errorf("TryLock: %v", err)
			}
		}
		next := e.lock(b, "k", nil)
		if got := time.Since(granted); got != minHold {
			t.Errorf("lock was held for %v, want %v", got, minHold)
		}
		e.unlock(next)
	})
}

// AtLeast has no effect once the minimum hold has passed.
func TestAtLeastLongWork(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: time.Minute})
		time.Sleep(time.Hour)
		e.unlock(l)
		if !e.free("k") {
			t.Error("lock is still held after Unlock")
		}
	})
}

// A late or repeated release does not prolong the minimum hold.
func TestAtLeastConfirmedLate(t *testing.T) {
	const minHold = time.Minute
	for name, first := range map[string]drivertest.Fault{"request": lostRequest, "reply": lostReply()} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.open(nil), e.open(nil)
				e.warmUp(b)
				granted := time.Now()
				l := e.lock(a, "k", &holdfast.MutexOptions{AtLeast: minHold})
				e.sleepTo(granted, time.Second)
				a.net.Next(drivertest.Release, first)
				a.net.Plan(func(c drivertest.Call) drivertest.Fault {
					if time.Since(granted) < 30*time.Second && c.Method == drivertest.Release {
						return lostRequest
					}
					return drivertest.Fault{}
				})
				e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
				e.unlock(e.lock(b, "k", &holdfast.MutexOptions{TTL: time.Second}))
				if got := time.Since(granted); got != minHold {
					t.Errorf("lock was held for %v, want %v", got, minHold)
				}
			})
		})
	}
}

// The minimum hold does not apply to an abandoned grant.
func TestAtLeastAbandonedGrant(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Next(drivertest.Try, drivertest.Fault{After: 2 * time.Second})
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		_, err := a.Mutex("k", &holdfast.MutexOptions{AtLeast: time.Minute}).Lock(ctx)
		e.wantErr(err, context.DeadlineExceeded)
		synctest.Sleep(time.Second)
		if !e.free("k") {
			t.Error("the abandoned grant is still held")
		}
	})
}

// MaxHold ends the lease exactly on time. The hold remains until Unlock or expiry.
func TestMaxHold(t *testing.T) {
	const maxHold = 20 * time.Second
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Next(drivertest.Try, drivertest.Fault{After: time.Second})
		opts := &holdfast.MutexOptions{TTL: ttl, MaxHold: maxHold}
		l := e.lock(a, "k", opts)
		granted := time.Now()
		e.wantEndsAt(l, granted, maxHold, holdfast.ErrMaxHold)
		if e.free("k") {
			t.Error("lock was freed at MaxHold, before its holder could stop")
		}
		e.unlock(l)
		e.wantErr(context.Cause(l.Context()), holdfast.ErrMaxHold)

		l = e.lock(a, "k", opts)
		granted = time.Now()
		e.sleepTo(granted, maxHold)
		renewals := a.calls(drivertest.Renew)
		until := renewals[len(renewals)-1].At.Add(ttl)
		e.sleepTo(granted, until.Sub(granted)-1)
		if e.free("k") {
			t.Error("lock is free before the TTL expired")
		}
		e.sleepTo(granted, until.Sub(granted))
		if !e.free("k") {
			t.Error("lock is still held after the TTL; renewal continued past MaxHold")
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// MaxHold has no effect if the deadline comes first.
func TestMaxHoldAfterLoss(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true, MaxHold: leaseDuration + 1})
		e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
	})
}

// Without renewal the lease lasts one TTL.
func TestNoRenew(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		e.warmUp(b)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
		e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
		next := e.lock(b, "k", nil)
		if got := time.Since(start); got != ttl {
			t.Errorf("the next holder acquired the lock after %v, want %v", got, ttl)
		}
		if n := len(a.calls(drivertest.Renew)); n > 0 {
			t.Errorf("got %d renewals, want 0", n)
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		time.Sleep(time.Minute)
		e.unlock(next) // unaffected by the late release
	})
}

// Margin replaces the default margin. The drift allowance applies in addition.
func TestMargin(t *testing.T) {
	for _, c := range []struct {
		ttl, margin, lasts time.Duration
		drift              float64
	}{
		{ttl: 0, margin: 0, lasts: 30*time.Second - 300*time.Millisecond - 2*time.Millisecond - 3*time.Second},
		{ttl: 10 * time.Second, margin: 4 * time.Second, lasts: 5898 * time.Millisecond},
		{ttl: 10 * time.Second, margin: time.Nanosecond, lasts: 9898*time.Millisecond - 1},
		{ttl: 10 * time.Second, margin: 4898 * time.Millisecond, lasts: 5 * time.Second},
		{ttl: 10 * time.Second, margin: time.Second, drift: 0.1, lasts: 7998 * time.Millisecond},
		{ttl: 2 * time.Millisecond, margin: 0, lasts: time.Millisecond}, // never less than half the TTL
	} {
		inBubble(t, func(e *env) {
			a := e.open(&holdfast.Options{Drift: c.drift})
			start := time.Now()
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: c.ttl, Margin: c.margin})
			if got := l.Deadline().Sub(start); got != c.lasts {
				t.Errorf("TTL %v, Margin %v: the lease lasts %v, want %v", c.ttl, c.margin, got, c.lasts)
			}
			e.unlock(l)
		})
	}
}

// Check and Err report the loss exactly at the deadline, without relying on a timer.
func TestErrAtDeadline(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
		bound := l.Bind(e.Context())
		time.Sleep(time.Until(start.Add(leaseDuration - 1)))
		if l.Check() != nil || l.Context().Err() != nil || bound.Err() != nil {
			t.Errorf("ended a nanosecond before the deadline: %v", l.Check())
		}
		time.Sleep(time.Nanosecond) // no synctest.Wait, so the renewer may not have run yet
		e.wantErr(l.Context().Err(), context.Canceled)
		e.wantErr(bound.Err(), context.Canceled)
		e.wantErr(context.Cause(bound), holdfast.ErrLost)
		e.wantErr(l.Check(), holdfast.ErrLost)
		if _, ok := holdfast.FromContext(l.Context(), "k"); ok {
			t.Error("FromContext returns an ended lease")
		}
	})
}

// A process that was paused past its deadline detects the loss at its next check,
// before any timer fires. The test simulates the pause by blocking the renewer.
func TestStoppedProcess(t *testing.T) {
	inBubble(t, func(e *env) {
		stopped, resume := make(chan bool), make(chan bool)
		first := true
		observe := func(_ context.Context, e holdfast.Event) {
			if e.Kind == holdfast.RenewalFailed || e.Kind == holdfast.Lost && e.Name == "first" {
				if first {
					first = false
					close(stopped)
					<-resume
				}
			}
		}
		s := drivertest.NewFaulty(e.srv.Store())
		a, err := holdfast.New(s, &holdfast.Options{Observer: observe})
		if err != nil {
			t.Fatal(err)
		}
		lock := func(name string, ttl time.Duration) *holdfast.Lease {
			l, err := a.Mutex(name, &holdfast.MutexOptions{TTL: ttl, NoRenew: true}).Lock(e.Context())
			if err != nil {
				t.Fatal(err)
			}
			return l
		}
		lock("first", time.Second)
		l := lock("k", ttl)
		child, cancel := context.WithCancel(l.Context())
		defer cancel()
		<-stopped // the renewer is now blocked in the observer
		synctest.Sleep(ttl)
		select {
		case <-l.Context().Done():
			t.Fatal("test is ineffective: the renewer was not blocked")
		default:
		}
		if child.Err() != nil {
			t.Error("a derived context ended without a timer")
		}
		e.wantErr(l.Context().Err(), context.Canceled)
		e.wantErr(context.Cause(l.Context()), holdfast.ErrLost)
		e.wantErr(l.Check(), holdfast.ErrLost)
		e.wantErr(child.Err(), context.Canceled) // canceled by the checks above
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		close(resume)
		if err := a.Close(e.Context()); err != nil {
			t.Error(err)
		}
	})
}

// The deadline follows the granted TTL, not the requested one.
func TestStoreGrantsLess(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(shortTTLStore{e.srv.Store()}, nil)
		start := time.Now()
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
		e.wantEndsAt(l, start, 6*time.Second-60*time.Millisecond-2*time.Millisecond-900*time.Millisecond, holdfast.ErrLost)
	})
}

// The renewal interval is a third of the granted TTL.
func TestStoreConfirmsLess(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(shortTTLStore{e.srv.Store()}, nil)
		l := e.lock(a, "k", ttlOptions)
		time.Sleep(time.Minute + time.Second)
		if n := len(a.calls(drivertest.Renew)); n != 30 || l.Check() != nil {
			t.Errorf("%d renewals in a minute, want one every 2 s; %v", n, l.Check())
		}
		e.unlock(l)
	})
}

// shortTTLStore grants two thirds of the requested TTL.
type shortTTLStore struct{ driver.Store }

func (s shortTTLStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.TTL = r.TTL * 2 / 3
	return s.Store.Try(ctx, r)
}

func (s shortTTLStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	less := slices.Clone(hs)
	for i := range less {
		less[i].TTL = less[i].TTL * 2 / 3
	}
	s.Store.Renew(ctx, less, done)
}

// If a session-based store keeps confirming the same old heartbeat, renewals are
// retried at intervals and the lease ends at its original deadline.
func TestStaleSessionHeartbeat(t *testing.T) {
	inBubble(t, func(e *env) {
		start := time.Now()
		s := &staleSessionStore{Store: e.srv.Store(), sent: start}
		a, err := holdfast.New(s, nil) // no Faulty, which would overwrite Validity.Sent
		if err != nil {
			t.Fatal(err)
		}
		l, err := a.Mutex("k", ttlOptions).Lock(e.Context())
		if err != nil {
			t.Fatal(err)
		}
		e.wantEndsAt(l, start, leaseDuration, holdfast.ErrLost)
		if s.renewals < 10 || s.renewals > 20 {
			t.Errorf("%d renewals in %v, want about one every 300 ms", s.renewals, leaseDuration-renewInterval)
		}
		if err := a.Close(e.Context()); err != nil {
			t.Error(err)
		}
	})
}

// staleSessionStore confirms every renewal with the same heartbeat time.
type staleSessionStore struct {
	driver.Store
	sent     time.Time
	renewals int
}

func (s *staleSessionStore) Renew(_ context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.renewals++
	for i := range hs {
		done(i, driver.Validity{Sent: s.sent, TTL: ttl}, nil)
	}
}
