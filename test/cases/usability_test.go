//go:build unix

package cases_test

import (
	"bytes"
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
)

// Unlock on an expired lease returns ErrLost, never ErrHeld. Client.Holder reports
// whether another client has acquired the lock since.
func TestB157UnlockAfterExpiry(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		for _, taken := range []bool{false, true} {
			l := a.lock("k", e.noRenew(4))
			e.waitEnded(l, e.sec(4))
			e.eventually(e.sec(1), "the hold expires", func() bool { return !e.held("k") })
			if taken {
				b.lock("k", e.ttl(30))
			}
			err := l.Unlock()
			e.wantErr(err, holdfast.ErrLost)
			e.wantNotErr(err, holdfast.ErrHeld)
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
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", e.ttl(10))
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		bound := l.Bind(ctx)
		if l.Context().Err() != nil || bound.Err() != nil {
			e.Error("context ended before the lock was lost")
		}
		e.remove("k")
		_, cause := e.waitEnded(l, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		e.wantErr(context.Cause(bound), holdfast.ErrLost)
		e.noErr(ctx.Err())
		late := l.Bind(context.Background())
		e.wantErr(context.Cause(late), holdfast.ErrLost)
		if n := a.events.count(holdfast.Lost); n != 1 {
			e.Errorf("got %d Lost events, want 1", n)
		}
	})
}

var errBody = errors.New("the body failed")

// Do returns both the loss and the body's error.
func TestB163LossAndBodyError(t *testing.T) {
	eachStore(t, func(e *env) {
		for _, bodyErr := range []error{nil, errBody} {
			a := e.client()
			err := a.Mutex("k", e.ttl(10)).Do(context.Background(), func(ctx context.Context, _ *holdfast.Lease) error {
				e.remove("k")
				<-ctx.Done()
				return bodyErr
			})
			e.wantErr(err, holdfast.ErrLost)
			if bodyErr != nil {
				e.wantErr(err, bodyErr)
			}
			e.wantNotErr(err, context.Canceled)
		}
	})
}

// A client that cannot reach its store acquires nothing. There is no fallback.
func TestB165NoStoreNoLock(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.coldClient()
		for _, c := range []*client{a, b} {
			c.net.Partition(driver.ErrUnavailable)
			o := &holdfast.MutexOptions{TTL: e.sec(8), Patience: e.sec(8)}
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
	eachStore(t, func(e *env) {
		failures := 100
		if e.store != "memory" {
			failures = scaled(e, 30, 100)
		}
		a := e.client()
		badReplies := []error{
			errors.New("-ERR \x00 garbage"), driver.ErrUnknown, driver.ErrUnavailable, driver.ErrRefused,
			&driver.Busy{}, context.Canceled, context.DeadlineExceeded, fmt.Errorf("%w%w", driver.ErrRefused, driver.ErrTemporary),
		}
		var n atomic.Int64
		a.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method != drivertest.Renew {
				return drivertest.Fault{}
			}
			return drivertest.Fault{LoseRequest: true, Err: badReplies[n.Add(1)%int64(len(badReplies))]}
		})
		for n.Load() < int64(failures) {
			l := a.lock("k", e.ttl(8))
			before := l.Deadline()
			at, cause := e.waitEnded(l, e.sec(8))
			e.wantErr(cause, holdfast.ErrLost)
			if at.Before(before) {
				e.Errorf("bad replies ended the lease %v before its deadline", before.Sub(at))
			}
			e.wantErr(l.Unlock(), holdfast.ErrLost)
			e.eventually(e.sec(8), "the lock is free", func() bool { return !e.held("k") })
		}
		if a.events.count(holdfast.RenewalFailed) < failures {
			e.Error("some failures produced no RenewalFailed event")
		}
	})
	inRedis(t, "tcp", garbledRenewals)
	inRedis(t, "subscription", garbledSubscription)
}

// garbage lists replies that a broken proxy might send: invalid RESP, or valid RESP
// of the wrong shape. The empty string stands for a closed connection.
var garbage = []string{
	"+OK\r\n", ":-7\r\n", "$-1\r\n", "_\r\n", "*0\r\n", "*1\r\n$4\r\nwhat\r\n", "*2\r\n*-1\r\n:1\r\n", "%1\r\n+a\r\n#t\r\n", "-\r\n", "\x00\xff\r\n", "",
}

// garbledRenewals replaces every reply about a held lock with garbage.
func garbledRenewals(e *env) {
	key := []byte(e.redis.key("k"))
	var garbled atomic.Bool
	var n atomic.Int64
	addr := e.startProxy(e.redis.addr, func() (requests, replies rewriter) {
		var renews atomic.Bool
		return func(data []byte) []byte {
				renews.Store(garbled.Load() && bytes.Contains(data, key))
				return data
			}, func(data []byte) []byte {
				if !renews.Load() {
					return data
				}
				if g := garbage[n.Add(1)%int64(len(garbage))]; g != "" {
					return []byte(g)
				}
				return nil
			}
	})
	a := e.clientFor(e.dial(e.redis, addr), &holdfast.Options{}).warmUp()
	for n.Load() < int64(2*len(garbage)) {
		l := a.lock("k", e.ttl(8))
		garbled.Store(true)
		_, cause := e.waitEnded(l, e.sec(8))
		garbled.Store(false)
		e.wantErr(cause, holdfast.ErrLost)
		e.wantErr(l.Unlock(), holdfast.ErrLost)
	}
}

// garbledSubscription replaces the first SUBSCRIBE reply with garbage. The waiter
// must still acquire the lock.
func garbledSubscription(e *env) {
	for _, g := range garbage {
		if g == "" {
			continue // the waiter would stall until its next poll
		}
		var garbled atomic.Bool
		addr := e.startProxy(e.redis.addr, func() (requests, replies rewriter) {
			var subscribes atomic.Bool
			return func(data []byte) []byte {
					if bytes.Contains(data, []byte("subscribe")) && !garbled.Swap(true) {
						subscribes.Store(true)
					}
					return data
				}, func(data []byte) []byte {
					if subscribes.Swap(false) {
						return []byte(g)
					}
					return data
				}
		})
		a, b := e.client(), e.clientFor(e.dial(e.redis, addr), &holdfast.Options{}).warmUp()
		l := a.lock("k", e.ttl(60))
		p := b.startLock(context.Background(), "k", e.ttl(60))
		e.eventually(e.sec(8), "b sends SUBSCRIBE", garbled.Load)
		e.noErr(l.Unlock())
		e.unlock(p.acquired(e.sec(8)))
	}
}

// A caller that ignores Lock's error has no usable lease and cannot release another
// client's hold.
func TestB171IgnoredError(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(30))
		before := e.snapshot("k")
		l, _ := b.Mutex("k", e.ttlTimeout(30, 1)).Lock(context.Background())
		err := l.Unlock()
		e.wantErr(err, holdfast.ErrNotHeld)
		if !strings.Contains(fmt.Sprint(err), "never acquired") {
			e.Errorf("error does not say that the lock was never acquired: %v", err)
		}
		err = b.Mutex("k", e.ttlTimeout(30, 1)).Do(context.Background(), func(context.Context, *holdfast.Lease) error {
			e.Error("the body ran without the lock")
			return nil
		})
		e.wantErr(err, holdfast.ErrHeld)
		if now := e.snapshot("k"); now.owner != before.owner || la.Check() != nil {
			e.Error("a's hold was affected")
		}
	})
}

// Mutual exclusion does not deduplicate: a short job runs on each node in turn. With
// a minimum hold and no waiting it runs once, even if the nodes' start times differ
// by more than the job's duration.
func TestB173ExclusionDoesNotDeduplicate(t *testing.T) {
	eachStore(t, func(e *env) {
		nodes := []*client{e.client(), e.client(), e.client()}
		round := func(o *holdfast.MutexOptions, do func(*holdfast.Mutex, context.Context, func(context.Context, *holdfast.Lease) error) error) (runs int) {
			errs := make(chan error)
			for i, c := range nodes {
				go func() {
					e.sleep(time.Duration(i) * e.sec(0.5))
					errs <- do(c.Mutex("job", o), context.Background(), func(context.Context, *holdfast.Lease) error {
						runs++ // guarded by the lock
						e.sleep(time.Millisecond)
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
		if n := round(e.ttlWait(10, 20), (*holdfast.Mutex).Do); n != 3 {
			e.Errorf("with waiting the job ran %d times, want 3", n)
		}
		once := &holdfast.MutexOptions{TTL: e.sec(10), AtLeast: e.sec(10)}
		for range 2 {
			if n := round(once, (*holdfast.Mutex).TryDo); n != 1 {
				e.Errorf("with a minimum hold the job ran %d times, want 1", n)
			}
			e.eventually(e.sec(10), "the round ends", func() bool { return !e.held("job") })
		}
	})
}
