package api

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// startClose calls Close in the background.
func startClose(c *client, ctx context.Context) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.Close(ctx) }()
	synctest.Wait()
	return done
}

func wantStillClosing(t *testing.T, done <-chan error) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-done:
		t.Errorf("Close returned too early: %v", err)
	default:
	}
}

// Close ends leases but does not release their holds. It waits for Unlock.
func TestCloseWithHolds(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		one, two := e.lock(a, "one", nil), e.lock(a, "two", nil)
		done := startClose(a, e.Context())
		for _, l := range []*holdfast.Lease{one, two} {
			e.wantErr(l.Context().Err(), context.Canceled)
			e.wantErr(context.Cause(l.Context()), holdfast.ErrClosed)
			e.wantErr(l.Check(), holdfast.ErrClosed)
			e.wantErr(l.Extend(e.Context(), time.Hour), holdfast.ErrClosed)
			if e.free(l.Name()) {
				t.Errorf("%q was released before its holder called Unlock", l.Name())
			}
		}
		e.unlock(one)
		if !e.free("one") {
			t.Error("lock is still held after Unlock")
		}
		wantStillClosing(t, done)
		e.unlock(two)
		if err := <-done; err != nil {
			t.Error(err)
		}
		if n := len(a.calls(drivertest.Renew)); n > 0 {
			t.Errorf("got %d renewals after Close, want 0", n)
		}
		e.wantErr(one.Unlock(), holdfast.ErrNotHeld)
	})
}

// Close waits for an unreleased lease only until the lease's deadline.
func TestCloseWithForgottenHold(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		start := time.Now()
		l := e.lock(a, "k", ttlOptions)
		e.sleepTo(start, renewInterval) // renewed once
		if err := a.Close(e.Context()); err != nil {
			t.Error(err)
		}
		if got := time.Since(start); got != renewInterval+leaseDuration {
			t.Errorf("Close returned after %v, want the last deadline: %v", got, renewInterval+leaseDuration)
		}
		if e.free("k") {
			t.Error("Close released a lock that may still be in use")
		}
		e.sleepTo(start, renewInterval+ttl)
		if !e.free("k") {
			t.Error("lock is still held after the TTL")
		}
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	})
}

// Close returns when its context ends.
func TestCloseContext(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		start := time.Now()
		err := a.Close(ctx)
		e.wantErr(err, context.DeadlineExceeded)
		if took := time.Since(start); took != time.Second {
			t.Errorf("Close took %v, want 1s", took)
		}
		e.wantErr(l.Check(), holdfast.ErrClosed)
		start = time.Now()
		e.wantErr(l.Unlock(), holdfast.ErrClosed) // a closed client cannot send the release
		if took := time.Since(start); took > 0 {
			t.Errorf("Unlock took %v, want an immediate return", took)
		}

		b := e.open(nil)
		e.lock(b, "other", nil)
		expired, cancel := context.WithTimeout(e.Context(), 0)
		defer cancel()
		e.wantErr(b.Close(expired), context.DeadlineExceeded)
		e.wantErr(b.Mutex("k", nil).Do(e.Context(), noop), holdfast.ErrClosed)

		c := e.open(nil) // nothing to wait for
		if err := c.Close(expired); err != nil {
			t.Errorf("Close of an idle client: %v", err)
		}
	})
}

// Close immediately fails all waiters with ErrClosed, whether they wait in the local
// queue or in the store.
func TestCloseWithWaiters(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: time.Hour})
		e.warmUp(b)
		errs := make(chan error)
		for range 10 {
			go func() {
				_, err := b.Mutex("k", nil).Lock(e.Context())
				errs <- err
			}()
		}
		synctest.Wait()
		start := time.Now()
		if err := b.Close(e.Context()); err != nil {
			t.Error(err)
		}
		for range 10 {
			err := <-errs
			e.wantErr(err, holdfast.ErrClosed)
			if errors.Is(err, holdfast.ErrHeld) || errors.Is(err, context.Canceled) {
				t.Errorf("error %v must not match ErrHeld or context.Canceled", err)
			}
		}
		if took := time.Since(start); took > 0 {
			t.Errorf("Close took %v, want an immediate return", took)
		}
		e.unlock(l)
		if !e.free("k") {
			t.Error("a waiter of the closed client holds the lock")
		}
	})
}

// Repeated and concurrent Close calls wait for the first one to finish.
func TestCloseAgain(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		first, second := startClose(a, e.Context()), startClose(a, e.Context())
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		e.wantErr(a.Close(ctx), context.DeadlineExceeded)
		wantStillClosing(t, first)
		wantStillClosing(t, second)
		e.unlock(l)
		for _, done := range []<-chan error{first, second, startClose(a, e.Context())} {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
	})
}

// After Close, every call returns ErrClosed without trying to acquire.
func TestClosed(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		if err := a.Close(e.Context()); err != nil {
			t.Error(err)
		}
		a.net.Forget()
		m := a.Mutex("k", nil)
		_, err := m.Lock(e.Context())
		e.wantErr(err, holdfast.ErrClosed)
		_, err = m.TryLock(e.Context())
		e.wantErr(err, holdfast.ErrClosed)
		e.wantErr(m.Do(e.Context(), noop), holdfast.ErrClosed)
		e.wantErr(m.TryDo(e.Context(), noop), holdfast.ErrClosed)
		_, err = a.Holder(e.Context(), "k")
		e.wantErr(err, holdfast.ErrClosed)
		if n := len(a.calls(drivertest.Try)); n > 0 {
			t.Errorf("closed client sent %d acquire requests, want 0", n)
		}
	})
}

// A grant that arrives during Close is released.
func TestCloseWithAttempts(t *testing.T) {
	for name, fault := range map[string]drivertest.Fault{
		"slow request": {Before: time.Second},
		"slow reply":   {After: time.Second},
		"lost reply":   {LoseReply: true},
		"lost request": {LoseRequest: true},
		"duplicates":   {LoseReply: true, Again: []time.Duration{time.Second, 2 * time.Second}},
	} {
		for _, try := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				inBubble(t, func(e *env) {
					a := e.open(nil)
					e.warmUp(a)
					a.net.Next(drivertest.Try, fault)
					errs := make(chan error, 1)
					go func() {
						m := a.Mutex("k", nil)
						lock := m.Lock
						if try {
							lock = m.TryLock
						}
						_, err := lock(e.Context())
						errs <- err
					}()
					time.Sleep(100 * time.Millisecond)
					start := time.Now()
					if err := a.Close(e.Context()); err != nil {
						t.Error(err)
					}
					if took := time.Since(start); took > 4*time.Second {
						t.Errorf("Close took %v, want at most one request and a release", took)
					}
					if err := <-errs; err == nil {
						t.Error("Lock of a closing client returned a lease")
					}
					if n := holdsOf(a.Client) + pendingReleases(a.Client) + queuesOf(a.Client); n > 0 {
						t.Errorf("leftover state: %d holds, %d background releases, %d queues", holdsOf(a.Client), pendingReleases(a.Client), queuesOf(a.Client))
					}
					if !e.free("k") {
						t.Error("the attempt left a hold behind")
					}
				})
			})
		}
	}
}

// An unreachable store delays Close only while releases are pending, and never
// beyond Close's context.
func TestCloseUnreachable(t *testing.T) {
	for _, netErr := range []error{nil, driver.ErrUnavailable} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lock(a, "k", ttlOptions)
			e.warmUp(a)
			a.net.Partition(netErr)
			e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
			start := time.Now()
			err := a.Close(e.Context())
			if took := time.Since(start); took > 2*renewInterval {
				t.Errorf("Close took %v (%v), want a request or two", took, err)
			}
			if err != nil {
				t.Errorf("Close: %v", err)
			}
		})
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lock(a, "k", ttlOptions)
			a.net.Partition(netErr)
			e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
			ctx, cancel := context.WithTimeout(e.Context(), time.Nanosecond)
			defer cancel()
			start := time.Now()
			a.Close(ctx)
			if took := time.Since(start); took > time.Nanosecond {
				t.Errorf("Close took %v with an expired context", took)
			}
		})
	}
}

// blockingContext is a context whose first Value call blocks until resume is closed.
type blockingContext struct {
	context.Context
	once    sync.Once
	blocked chan struct{}
	resume  chan struct{}
}

func (c *blockingContext) Value(key any) any {
	c.once.Do(func() {
		close(c.blocked)
		<-c.resume
	})
	return c.Context.Value(key)
}

// A call that starts before Close and resumes during it leaves no hold behind.
func TestCloseOvertakesLock(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		first := e.lock(a, "first", nil)
		ctx := &blockingContext{Context: e.Context(), blocked: make(chan struct{}), resume: make(chan struct{})}
		refused := make(chan error)
		go func() {
			_, err := a.Mutex("k", nil).TryLock(ctx)
			refused <- err
		}()
		<-ctx.blocked
		closed := startClose(a, e.Context())
		synctest.Wait()
		a.net.Next(drivertest.Try, drivertest.Fault{After: time.Second})
		close(ctx.resume)
		synctest.Wait()
		e.unlock(first)
		if err := <-closed; err != nil {
			t.Error(err)
		}
		e.wantErr(<-refused, holdfast.ErrClosed)
		if !e.free("k") {
			t.Error("a hold is left")
		}
	})
}

// Close retries background releases while the store is failing.
func TestCloseRetriesReleases(t *testing.T) {
	inBubble(t, func(e *env) {
		net := drivertest.NewFaulty(e.srv.Store())
		c, err := holdfast.New(net, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Holder(e.Context(), "k"); !errors.Is(err, holdfast.ErrNotHeld) {
			t.Fatal(err)
		}
		net.Next(drivertest.Try, drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown})
		if _, err := c.Mutex("k", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Fatal(err)
		}
		up := time.Now().Add(5 * time.Second) // a while after NotAfter
		net.Plan(func(drivertest.Call) drivertest.Fault {
			if time.Now().Before(up) {
				return drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable}
			}
			return drivertest.Fault{}
		})
		if err := c.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
		if !e.free("k") {
			t.Error("lock is still held after Close, although the store recovered")
		}
	})
}
