//go:build unix

package promises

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
	eachStore(t, waiting, unlockAfterCancel)
}

// Repeating B071 leaves no pooled connection in a state that keeps the lock held.
func TestB085CanceledContextLeavesNoLock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		for range 5 {
			unlockAfterCancel(e)
		}
	})
}

func unlockAfterCancel(e *site) {
	a, b := e.Client(), e.Client()
	lockCtx, cancel := context.WithCancel(context.Background())
	l, err := a.Mutex("k", e.TTL(60)).Lock(lockCtx)
	e.NoErr(err)
	cancel()
	e.NoErr(l.Check()) // the context only limits the wait, not the lease
	e.Unlock(l)
	e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(60, 1)).Acquired(e.Sec(1)))

	doCtx, cancel := context.WithCancel(context.Background())
	err = a.Mutex("k", e.TTL(60)).Do(doCtx, func(ctx context.Context, _ *holdfast.Lease) error {
		cancel()
		<-ctx.Done()
		return ctx.Err()
	})
	e.WantErr(err, context.Canceled)
	e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(60, 1)).Acquired(e.Sec(1)))
	e.Unlock(a.StartLock(context.Background(), "k", e.TTLWait(60, 1)).Acquired(e.Sec(1)))
}

// An Unlock in flight survives the cancellation of the acquiring context. A failed
// Unlock can be retried, because the lease keeps its state until the store confirms
// the release.
func TestB075CancelledUnlock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		lockCtx, cancel := context.WithCancel(context.Background())
		l, err := a.Mutex("k", e.TTL(60)).Lock(lockCtx)
		e.NoErr(err)
		a.Net.Next(drivertest.Release, drivertest.Fault{Before: e.Sec(1), After: e.Sec(1)})
		unlocked := make(chan error, 1)
		go func() { unlocked <- l.Unlock() }()
		e.Eventually(e.Sec(1), "the release is in flight", func() bool { return len(a.Net.Calls(drivertest.Release)) > 0 })
		cancel()
		e.NoErr(<-unlocked)
		if e.Held("k") {
			e.Error("lock is still held after a successful Unlock")
		}

		l = b.Lock("k", e.TTL(8))
		b.Net.Next(drivertest.Release, drivertest.Fault{LoseRequest: true})
		e.WantErr(l.Unlock(), holdfast.ErrUnavailable)
		e.NoErr(l.Unlock())
		if e.Held("k") {
			e.Error("lock is still held after the second Unlock")
		}
	})
}

// A lock that is granted after the acquire was canceled is released in the
// background, even if the request reaches the store after Lock has returned.
func TestB077LateAcquireAfterCancel(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		a.Net.Next(drivertest.Try, drivertest.Fault{Before: e.Sec(1)})
		lockCtx, cancel := context.WithCancel(context.Background())
		p := a.StartLock(lockCtx, "k", e.TTL(30))
		e.Eventually(e.Sec(1), "the request is in flight", func() bool { return len(a.Net.Calls(drivertest.Try)) > 0 })
		cancel()
		start := time.Now()
		_, err := p.Result(e.Sec(0.5))
		e.WantErr(err, context.Canceled)
		if took := time.Since(start); e.Virtual && took > 50*time.Millisecond+e.Slack/8 {
			e.Errorf("the canceled call returned after %v", took)
		}
		e.Eventually(e.Sec(2), "the late grant is released in the background", func() bool {
			return a.Events.Count(holdfast.GivenBack) > 0 && !e.Held("k")
		})
		e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 1)).Acquired(e.Sec(1)))
	})
	t.Run("duplicate after cleanup", func(t *testing.T) { // needs a store whose requests can be this late
		inMemory(t, func(e *site) {
			a, b := e.Client(), e.Client()
			a.Net.Next(drivertest.Try, drivertest.Fault{LoseReply: true, Again: []time.Duration{e.Sec(20)}})
			lockCtx, cancel := context.WithTimeout(context.Background(), e.Sec(1))
			defer cancel()
			_, err := a.Mutex("k", e.TTL(30)).Lock(lockCtx)
			e.WantErr(err, context.DeadlineExceeded)
			e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 5)).Acquired(e.Sec(5)))
			e.Consistently(e.Sec(30), "the late duplicate does not acquire the lock", func() bool { return !e.Held("k") })
		})
	})
}

// A canceled acquire returns an error and no lease.
func TestB079CancelIsAnError(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		a.Lock("k", e.TTL(30))
		lockCtx, cancel := context.WithCancel(context.Background())
		p := b.StartWaiter(lockCtx, "k", nil)
		cancel()
		l, err := p.Result(e.Sec(1))
		e.WantErr(err, context.Canceled, holdfast.ErrHeld)
		e.WantNotErr(err, holdfast.ErrLost)
		e.WantErr(l.Unlock(), holdfast.ErrNotHeld)
		ran := false
		err = b.Mutex("k", nil).Do(lockCtx, func(context.Context, *holdfast.Lease) error { ran = true; return nil })
		e.WantErr(err, context.Canceled)
		if l != nil || ran {
			e.Errorf("lease = %v, body ran = %v; want nil, false", l, ran)
		}
	})
}

// A canceled waiter's queue entry expires if the store is unreachable during cleanup.
func TestB081CancelledWaiterLeavesNothing(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b, c := e.Client(), e.Client(), e.Client()
		la := a.Lock("k", e.TTL(30))
		lockCtx, cancel := context.WithCancel(context.Background())
		p := b.StartWaiter(lockCtx, "k", e.TTL(3))
		b.Net.Partition(driver.ErrUnavailable)
		cancel()
		_, err := p.Result(e.Sec(1))
		e.WantErr(err, context.Canceled)
		if e.Direct().Profile().Queue {
			e.Sleep(e.Sec(3) + e.Slack) // the TTL of the ticket
		} else {
			e.Eventually(e.Sec(1)+e.Bounds.Listed+e.Bounds.LateExpiry, "no waiters remain", func() bool { return e.Waiters("k") == 0 })
		}
		e.Unlock(la)
		l, err := c.Mutex("k", nil).TryLock(context.Background()) // passes no ticket
		e.NoErr(err)
		c.Track(l)
	})
}

// A waiter that timed out leaves no queue entry that could block any client,
// including its own.
func TestB083TimedOutWaiterLeavesNothing(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b, c := e.Client(), e.Client(), e.Client()
		la := a.Lock("k", e.TTL(30))
		_, err := b.Mutex("k", e.TTLTimeout(30, 1)).Lock(context.Background())
		e.WantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		var held *holdfast.HeldError
		if !errors.As(err, &held) || held.Owner == "" || held.Waited < e.Sec(1) {
			e.Errorf("HeldError = %+v, want the owner and the time waited", held)
		}
		e.WaitNoWaiters("k")
		e.Unlock(la)
		e.Unlock(c.StartLock(context.Background(), "k", e.TTLWait(30, 2)).Acquired(e.Sec(1)))
		e.Unlock(b.StartLock(context.Background(), "k", e.TTLWait(30, 2)).Acquired(e.Sec(1)))
	})
}
