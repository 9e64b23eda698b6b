package api

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const roundTrip = 30 * time.Millisecond

var shortWait = &holdfast.MutexOptions{Wait: roundTrip / 3}

func slowLink(drivertest.Call) drivertest.Fault {
	return drivertest.Fault{Before: roundTrip / 2, After: roundTrip / 2}
}

// lockFails checks that Lock fails with all targets after exactly d.
func (e *env) lockFails(c *client, o *holdfast.MutexOptions, d time.Duration, targets ...error) {
	e.Helper()
	start := time.Now()
	_, err := c.Mutex("k", o).Lock(e.Context())
	e.wantErr(err, targets...)
	if took := time.Since(start); took != d {
		e.Errorf("Lock took %v, want %v", took, d)
	}
}

func TestShortWaitCompletesFirstAttempt(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		a.net.Plan(slowLink)
		e.noErr(a.Mutex("k", shortWait).Do(e.Context(), noop))
		e.noErr(a.Mutex("k", shortWait).Do(context.Background(), noop)) // inline
		l := e.lock(b, "k", nil)
		e.lockFails(a, shortWait, 2*roundTrip, holdfast.ErrHeld, context.DeadlineExceeded) // the second names the holder
		synctest.Wait()                                                                    // until the queue has stopped, a new call shares its last reply
		e.unlock(l)
		e.noErr(a.Mutex("k", shortWait).Do(e.Context(), noop))
	})
}

// A request in flight is also the first attempt of the callers that queue behind it.
func TestShortWaitBehindRequest(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Plan(slowLink)
		first := make(chan *holdfast.Lease, 1)
		go func() { first <- e.lock(a, "k", nil) }()
		synctest.Wait()
		e.lockFails(a, shortWait, 2*roundTrip, holdfast.ErrHeld, context.DeadlineExceeded) // the second names the holder
		e.unlock(<-first)

		ctx, cancel := context.WithTimeout(e.Context(), roundTrip/2)
		defer cancel()
		go a.Mutex("k", nil).Lock(ctx)
		synctest.Wait()
		e.noErr(a.Mutex("k", shortWait).Do(e.Context(), noop))
	})
}

// A caller needs no attempt of its own while the client knows the holder. Once that
// holder has released the lock, it does.
func TestShortWaitAndKnownHolder(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		for _, holder := range []*client{a, b} {
			l := e.lock(holder, "k", nil)
			ctx, cancel := context.WithCancel(e.Context())
			go a.Mutex("k", nil).Lock(ctx)
			synctest.Wait()
			e.lockFails(a, shortWait, shortWait.Wait, holdfast.ErrHeld, context.DeadlineExceeded)

			a.net.Next(drivertest.Try, drivertest.Fault{Before: roundTrip})
			e.unlock(l)
			synctest.Wait()
			cancel()
			e.noErr(a.Mutex("k", shortWait).Do(e.Context(), noop))
		}
	})
}

func TestShortWaitOnSilentStore(t *testing.T) {
	for _, contacted := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(&holdfast.Options{Timeout: time.Second})
			if contacted {
				e.warmUp(a)
			}
			a.net.Partition(nil)
			e.lockFails(a, shortWait, time.Second, holdfast.ErrUnavailable, context.DeadlineExceeded)
		})
	}
}

// Wait does interrupt the requests after the first.
func TestWaitLimitsRetries(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		e.warmUp(a)
		a.net.Partition(nil)
		e.lockFails(a, &holdfast.MutexOptions{Wait: 10 * time.Second}, 10*time.Second, holdfast.ErrUnavailable, context.DeadlineExceeded)
	})
}

// staleStore grants holds that have no time left.
type staleStore struct{ driver.Store }

func (s staleStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.Store.Try(ctx, r)
	g.Validity.TTL = roundTrip
	return g, err
}

func TestShortWaitAndUnusableGrant(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(staleStore{e.srv.Store()}, nil)
		a.net.Plan(slowLink)
		e.lockFails(a, shortWait, roundTrip, holdfast.ErrUnavailable, context.DeadlineExceeded)
	})
}

var (
	errFull    = fmt.Errorf("%w %w: out of memory; remove data", driver.ErrRefused, driver.ErrFull)
	errLoading = fmt.Errorf("%w %w: loading", driver.ErrRefused, driver.ErrTemporary)
)

// A full store is reported early, but only to callers that set no limit of their own.
func TestFullStoreIsReportedEarly(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Partition(errFull)
		patient := make(chan error, 1)
		go func() { patient <- a.Mutex("k", &holdfast.MutexOptions{Wait: time.Hour}).Do(e.Context(), noop) }()
		start := time.Now()
		e.wantErr(a.Do(e.Context(), "k", noop), holdfast.ErrRefused, errFull)
		if took := time.Since(start); took > 2*time.Second {
			t.Errorf("Do took %v, want at most 2s", took)
		}
		time.Sleep(time.Minute)
		a.net.Heal()
		e.noErr(<-patient)
	})
}

func TestBriefRefusalIsRetried(t *testing.T) {
	for err, lasts := range map[error]time.Duration{errFull: 400 * time.Millisecond, errLoading: 25 * time.Second} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			a.net.Partition(err)
			time.AfterFunc(lasts, a.net.Heal)
			e.noErr(a.Do(e.Context(), "k", noop))
		})
	}
}

func TestExplicitLimitsAreHonored(t *testing.T) {
	for _, err := range []error{errFull, errLoading, driver.ErrUnavailable} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			e.warmUp(a)
			a.net.Partition(err)
			e.lockFails(a, &holdfast.MutexOptions{Wait: time.Minute}, time.Minute, err, context.DeadlineExceeded)
			e.lockFails(a, &holdfast.MutexOptions{Patience: time.Minute}, time.Minute, err)
			e.lockFails(a, &holdfast.MutexOptions{Wait: time.Hour, Patience: time.Minute}, time.Minute, err)
		})
	}
}
