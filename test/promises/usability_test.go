//go:build unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// Unlock on an expired lease returns ErrLost, never ErrHeld. Client.Holder reports
// whether another client has acquired the lock since.
func TestB157UnlockAfterExpiry(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		for _, taken := range []bool{false, true} {
			l := a.Lock("k", e.NoRenew(4))
			e.WaitEnded(l, e.Sec(4))
			e.Eventually(e.Sec(1)+e.Bounds.LateExpiry, "the hold expires", func() bool { return !e.Held("k") })
			if taken {
				b.Lock("k", e.TTL(30))
			}
			err := l.Unlock()
			e.WantErr(err, holdfast.ErrLost)
			e.WantNotErr(err, holdfast.ErrHeld)
			h, err := a.Holder(context.Background(), "k")
			if free := errors.Is(err, holdfast.ErrNotHeld); free == taken {
				e.Errorf("acquired by b: %v, but Holder = %+v, %v", taken, h, err)
			}
			if h.Fingerprint == l.Fingerprint() {
				e.Error("Holder returned the expired lease")
			}
		}
	})
}

// A lease signals its loss through its context and through bound contexts.
func TestB161LossSignal(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", e.TTL(10))
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		bound := l.Bind(ctx)
		if l.Context().Err() != nil || bound.Err() != nil {
			e.Error("context ended before the lock was lost")
		}
		e.Remove("k")
		_, cause := e.WaitEnded(l, e.Sec(10)/3)
		e.WantErr(cause, holdfast.ErrLost)
		e.WantErr(context.Cause(bound), holdfast.ErrLost)
		e.NoErr(ctx.Err())
		late := l.Bind(context.Background())
		e.WantErr(context.Cause(late), holdfast.ErrLost)
		// The contexts end first, so that a slow observer does not delay the holder's stop.
		e.Eventually(e.Sec(1), "there is one Lost event", func() bool { return a.Events.Count(holdfast.Lost) == 1 })
	})
}

var errBody = errors.New("the body failed")

// Do returns both the loss and the body's error.
func TestB163LossAndBodyError(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		for _, bodyErr := range []error{nil, errBody} {
			a := e.Client()
			err := a.Mutex("k", e.TTL(10)).Do(context.Background(), func(ctx context.Context, _ *holdfast.Lease) error {
				e.Remove("k")
				<-ctx.Done()
				return bodyErr
			})
			e.WantErr(err, holdfast.ErrLost)
			if bodyErr != nil {
				e.WantErr(err, bodyErr)
			}
			e.WantNotErr(err, context.Canceled)
		}
	})
}

// A client that cannot reach its store acquires nothing. There is no fallback.
func TestB165NoStoreNoLock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.ColdClient()
		for _, c := range []*scenario.Client{a, b} {
			c.Net.Partition(driver.ErrUnavailable)
			o := &holdfast.MutexOptions{TTL: e.Sec(8), Patience: e.Sec(8)}
			body := func(context.Context, *holdfast.Lease) error {
				e.Error("the body ran without the lock")
				return nil
			}
			for what, err := range map[string]error{
				"Lock":    c.Mutex("k", o).Do(context.Background(), body),
				"TryLock": c.Mutex("k", o).TryDo(context.Background(), body),
			} {
				if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrHeld) {
					e.Errorf("%s without a store: %v", what, err)
				}
			}
		}
	})
}

// A malformed or unexpected reply to a renewal fails only that renewal.
func TestB167MalformedRenewalReplies(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		failures := 100
		if !e.Bounds.Fast {
			failures = e.Rounds(30, 100)
		}
		a := e.Client()
		badReplies := []error{
			errors.New("-ERR \x00 garbage"), driver.ErrUnknown, driver.ErrUnavailable, driver.ErrRefused,
			&driver.Busy{}, context.Canceled, context.DeadlineExceeded, fmt.Errorf("%w%w", driver.ErrRefused, driver.ErrTemporary),
		}
		var n atomic.Int64
		a.Net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method != drivertest.Renew {
				return drivertest.Fault{}
			}
			return drivertest.Fault{LoseRequest: true, Err: badReplies[n.Add(1)%int64(len(badReplies))]}
		})
		for n.Load() < int64(failures) {
			l := a.Lock("k", e.TTL(8))
			before := l.Deadline()
			at, cause := e.WaitEnded(l, e.Sec(8))
			e.WantErr(cause, holdfast.ErrLost)
			if at.Before(before) {
				e.Errorf("bad replies ended the lease %v before its deadline", before.Sub(at))
			}
			e.WantErr(l.Unlock(), holdfast.ErrLost)
			e.Eventually(e.Sec(8), "the lock is free", func() bool { return !e.Held("k") })
		}
		if a.Events.Count(holdfast.RenewalFailed) < failures {
			e.Error("some failures produced no RenewalFailed event")
		}
	})
}

// A caller that ignores Lock's error has no usable lease and cannot release another
// client's hold.
func TestB171IgnoredError(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(30))
		before := e.Snapshot("k")
		l, _ := b.Mutex("k", e.TTLTimeout(30, 1)).Lock(context.Background())
		err := l.Unlock()
		e.WantErr(err, holdfast.ErrNotHeld)
		if !strings.Contains(fmt.Sprint(err), "never acquired") {
			e.Errorf("error does not say that the lock was never acquired: %v", err)
		}
		err = b.Mutex("k", e.TTLTimeout(30, 1)).Do(context.Background(), func(context.Context, *holdfast.Lease) error {
			e.Error("the body ran without the lock")
			return nil
		})
		e.WantErr(err, holdfast.ErrHeld)
		if now := e.Snapshot("k"); now.Owner != before.Owner || la.Check() != nil {
			e.Error("a's hold was affected")
		}
	})
}

// Mutual exclusion does not deduplicate: a short job runs on each node in turn. With
// a minimum hold and no waiting it runs once, even if the nodes' start times differ
// by more than the job's duration.
func TestB173ExclusionDoesNotDeduplicate(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		nodes := []*scenario.Client{e.Client(), e.Client(), e.Client()}
		round := func(o *holdfast.MutexOptions, do func(*holdfast.Mutex, context.Context, func(context.Context, *holdfast.Lease) error) error) (runs int) {
			errs := make(chan error)
			for i, c := range nodes {
				go func() {
					e.Sleep(time.Duration(i) * e.Sec(0.5))
					errs <- do(c.Mutex("job", o), context.Background(), func(context.Context, *holdfast.Lease) error {
						runs++ // guarded by the lock
						e.Sleep(time.Millisecond)
						return nil
					})
				}()
			}
			for range nodes {
				if err := <-errs; err != nil && !errors.Is(err, holdfast.ErrHeld) {
					e.Error(err)
				}
			}
			return runs
		}
		if n := round(e.TTLWait(10, 20), (*holdfast.Mutex).Do); n != 3 {
			e.Errorf("with waiting the job ran %d times, want 3", n)
		}
		once := &holdfast.MutexOptions{TTL: e.Sec(10), AtLeast: e.Sec(10)}
		for range 2 {
			if n := round(once, (*holdfast.Mutex).TryDo); n != 1 {
				e.Errorf("with a minimum hold the job ran %d times, want 1", n)
			}
			e.Eventually(e.Sec(10), "the round ends", func() bool { return !e.Held("job") })
		}
	})
}
