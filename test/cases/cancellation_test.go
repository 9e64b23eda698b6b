//go:build unix

package cases_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Unlock and Do release the lock even if the context that acquired it is canceled.
func TestB071UnlockAfterContextCanceled(t *testing.T) {
	eachStore(t, unlockAfterCancel)
}

// Repeating B071 leaves no pooled connection in a state that keeps the lock held.
func TestB085CanceledContextLeavesNoLock(t *testing.T) {
	eachStore(t, func(e *env) {
		for range 5 {
			unlockAfterCancel(e)
		}
	})
}

func unlockAfterCancel(e *env) {
	a, b := e.client(), e.client()
	lockCtx, cancel := context.WithCancel(context.Background())
	l, err := a.Mutex("k", e.ttl(60)).Lock(lockCtx)
	e.noErr(err)
	cancel()
	e.noErr(l.Check()) // the context only limits the wait, not the lease
	e.unlock(l)
	e.unlock(b.startLock(context.Background(), "k", e.ttlWait(60, 1)).acquired(e.sec(1)))

	doCtx, cancel := context.WithCancel(context.Background())
	err = a.Mutex("k", e.ttl(60)).Do(doCtx, func(ctx context.Context, _ *holdfast.Lease) error {
		cancel()
		<-ctx.Done()
		return ctx.Err()
	})
	e.wantErr(err, context.Canceled)
	e.unlock(b.startLock(context.Background(), "k", e.ttlWait(60, 1)).acquired(e.sec(1)))
	e.unlock(a.startLock(context.Background(), "k", e.ttlWait(60, 1)).acquired(e.sec(1)))
}

// An Unlock in flight survives the cancellation of the acquiring context. A failed
// Unlock can be retried, because the lease keeps its state until the store confirms
// the release.
func TestB075CancelledUnlock(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		lockCtx, cancel := context.WithCancel(context.Background())
		l, err := a.Mutex("k", e.ttl(60)).Lock(lockCtx)
		e.noErr(err)
		a.net.Next(drivertest.Release, drivertest.Fault{Before: e.sec(1), After: e.sec(1)})
		unlocked := make(chan error, 1)
		go func() { unlocked <- l.Unlock() }()
		e.eventually(e.sec(1), "the release is in flight", func() bool { return len(a.net.Calls(drivertest.Release)) > 0 })
		cancel()
		e.noErr(<-unlocked)
		if e.held("k") {
			e.Error("lock is still held after a successful Unlock")
		}

		l = b.lock("k", e.ttl(8))
		b.net.Next(drivertest.Release, drivertest.Fault{LoseRequest: true})
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		e.noErr(l.Unlock())
		if e.held("k") {
			e.Error("lock is still held after the second Unlock")
		}
	})
}

// A lock that is granted after the acquire was canceled is released in the
// background, even if the request reaches the store after Lock has returned.
func TestB077LateAcquireAfterCancel(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		a.net.Next(drivertest.Try, drivertest.Fault{Before: e.sec(1)})
		lockCtx, cancel := context.WithCancel(context.Background())
		p := a.startLock(lockCtx, "k", e.ttl(30))
		e.eventually(e.sec(1), "the request is in flight", func() bool { return len(a.net.Calls(drivertest.Try)) > 0 })
		cancel()
		start := time.Now()
		_, err := p.result(e.sec(0.5))
		e.wantErr(err, context.Canceled)
		if took := time.Since(start); e.virtual && took > 50*time.Millisecond+e.slack/8 {
			e.Errorf("the canceled call returned after %v", took)
		}
		e.eventually(e.sec(2), "the late grant is released in the background", func() bool {
			return a.events.count(holdfast.GivenBack) > 0 && !e.held("k")
		})
		e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 1)).acquired(e.sec(1)))
	})
	t.Run("duplicate after cleanup", func(t *testing.T) { // needs a store whose requests can be this late
		inMemory(t, func(e *env) {
			a, b := e.client(), e.client()
			a.net.Next(drivertest.Try, drivertest.Fault{LoseReply: true, Again: []time.Duration{e.sec(20)}})
			lockCtx, cancel := context.WithTimeout(context.Background(), e.sec(1))
			defer cancel()
			_, err := a.Mutex("k", e.ttl(30)).Lock(lockCtx)
			e.wantErr(err, context.DeadlineExceeded)
			e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 5)).acquired(e.sec(5)))
			e.consistently(e.sec(30), "the late duplicate does not acquire the lock", func() bool { return !e.held("k") })
		})
	})
}

// A canceled acquire returns an error and no lease.
func TestB079CancelIsAnError(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		a.lock("k", e.ttl(30))
		lockCtx, cancel := context.WithCancel(context.Background())
		p := b.startWaiter(lockCtx, "k", nil)
		cancel()
		l, err := p.result(e.sec(1))
		e.wantErr(err, context.Canceled, holdfast.ErrHeld)
		e.wantNotErr(err, holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrNotHeld)
		ran := false
		err = b.Mutex("k", nil).Do(lockCtx, func(context.Context, *holdfast.Lease) error { ran = true; return nil })
		e.wantErr(err, context.Canceled)
		if l != nil || ran {
			e.Errorf("lease = %v, body ran = %v; want nil, false", l, ran)
		}
	})
}

// A canceled waiter's queue entry expires if the store is unreachable during cleanup.
func TestB081CancelledWaiterLeavesNothing(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		la := a.lock("k", e.ttl(30))
		lockCtx, cancel := context.WithCancel(context.Background())
		p := b.startWaiter(lockCtx, "k", e.ttl(3))
		b.net.Partition(driver.ErrUnavailable)
		cancel()
		_, err := p.result(e.sec(1))
		e.wantErr(err, context.Canceled)
		if e.direct.Profile().Queue {
			e.sleep(e.sec(3)) // the TTL of the ticket
		} else {
			e.waitNoWaiters("k")
		}
		e.unlock(la)
		l, err := c.Mutex("k", nil).TryLock(context.Background()) // passes no ticket
		e.noErr(err)
		c.track(l)
	})
}

// A waiter that timed out leaves no queue entry that could block any client,
// including its own.
func TestB083TimedOutWaiterLeavesNothing(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b, c := e.client(), e.client(), e.client()
		la := a.lock("k", e.ttl(30))
		_, err := b.Mutex("k", e.ttlTimeout(30, 1)).Lock(context.Background())
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		var held *holdfast.HeldError
		if !errors.As(err, &held) || held.Owner == "" || held.Waited < e.sec(1) {
			e.Errorf("HeldError = %+v, want the owner and the time waited", held)
		}
		e.waitNoWaiters("k")
		e.unlock(la)
		e.unlock(c.startLock(context.Background(), "k", e.ttlWait(30, 2)).acquired(e.sec(1)))
		e.unlock(b.startLock(context.Background(), "k", e.ttlWait(30, 2)).acquired(e.sec(1)))
	})
}
