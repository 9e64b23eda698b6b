package integration_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

func nothing(context.Context, *holdfast.Lease) error { return nil }

func TestWaitAndHold(t *testing.T) {
	run(t, nil, func(e *env) {
		other := e.lease(e.rival.Mutex("a", nil).Lock(e.Context()))
		granted := make(chan *holdfast.Lease)
		go func() { granted <- e.lock("a", nil) }()
		time.Sleep(2 * time.Second)
		e.expect(samples{"calls_waiting": 1})
		e.check(other.Unlock())
		l := <-granted
		time.Sleep(45 * time.Second)
		e.expect(samples{"locks_held": 1, "wait acquired": 1, "wait_sum acquired": 2})
		e.check(l.Unlock())
		e.expect(samples{"wait acquired": 1, "hold": 1, "hold_sum": 45})
		e.expectLog()
	})
}

func TestOutcomes(t *testing.T) {
	run(t, nil, func(e *env) {
		defer e.lease(e.rival.Mutex("a", nil).Lock(e.Context())).Unlock()
		ctx, m := e.Context(), e.c.Mutex("a", nil)
		m.TryLock(ctx)

		e.c.Mutex("a", &holdfast.MutexOptions{Wait: time.Second}).Lock(ctx)
		short, cancel := context.WithTimeout(ctx, 2*time.Second)
		m.Lock(short)
		cancel()

		canceled, cancel := context.WithCancel(ctx)
		time.AfterFunc(time.Second, cancel)
		m.Lock(canceled)

		own := e.lock("b", nil)
		e.c.Mutex("b", nil).Lock(own.Context())
		e.check(own.Unlock())

		e.c.Mutex("", nil).Lock(ctx)
		e.expect(samples{
			"wait busy": 1, "wait timeout": 2, "wait_sum timeout": 3, "wait canceled": 1, "wait deadlock": 1, "wait error": 1,
			"wait acquired": 1, "hold": 1,
		})
		e.expectLog("INFO not acquired timeout", "ERROR not acquired deadlock", "WARN not acquired error")
	})
}

func TestReentrant(t *testing.T) {
	run(t, nil, func(e *env) {
		o := &holdfast.MutexOptions{Reentrant: true}
		outer := e.lock("a", o)
		inner := e.lease(e.c.Mutex("a", o).Lock(outer.Context()))
		e.check(outer.Unlock())
		e.expect(samples{"wait acquired": 2, "locks_held": 1})
		e.check(inner.Unlock())
		e.expect(samples{"wait acquired": 2, "hold": 1})
	})
}

func TestLocalHandOff(t *testing.T) {
	run(t, nil, func(e *env) {
		const callers = 8
		first := e.lock("a", nil)
		grants := map[string]bool{} // guarded by the lock
		var wg sync.WaitGroup
		for range callers {
			wg.Go(func() {
				l := e.lock("a", nil)
				grants[l.Fingerprint()] = true
				e.check(l.Unlock())
			})
		}
		e.expect(samples{"wait acquired": 1, "locks_held": 1, "calls_waiting": callers})
		e.check(first.Unlock())
		wg.Wait()
		if len(grants) == callers {
			e.Error("no hold was passed on")
		}
		e.expect(samples{"wait acquired": callers + 1, "hold": callers + 1})
	})
}

func TestKinds(t *testing.T) {
	for name, c := range map[string]struct {
		use   func(*env, context.Context)
		holds float64
	}{
		"downgrade": {func(e *env, ctx context.Context) {
			l := e.lease(e.c.RWMutex("a", nil).Lock(ctx))
			e.check(l.Downgrade(ctx))
			e.expect(samples{"wait acquired": 1, "locks_held": 1})
			e.check(l.Unlock())
		}, 1},
		"semaphore": {func(e *env, ctx context.Context) { e.check(e.c.Semaphore("a", 5, nil).Do(ctx, 3, nothing)) }, 1},
		"multi": {func(e *env, ctx context.Context) {
			l, err := e.c.Multi([]string{"a", "b", "c"}, nil).Lock(ctx)
			e.check(err)
			e.expect(samples{"wait acquired": 3, "locks_held": 3})
			e.check(l.Unlock())
		}, 3},
		"once": {func(e *env, ctx context.Context) {
			for range 2 { // the second is not due
				_, err := e.c.Once("a", time.Hour, nil).Do(ctx, nothing)
				e.check(err)
			}
		}, 1},
		"election": {func(e *env, ctx context.Context) { e.check(e.c.Election("a", nil).Do(ctx, "me", nothing)) }, 1},
		"detach and adopt": {func(e *env, ctx context.Context) {
			h, err := e.lock("a", nil).Detach(ctx)
			e.check(err)
			e.expect(samples{"wait acquired": 1, "hold": 1})
			l := e.lease(e.c.Adopt(ctx, h, nil))
			e.expect(samples{"wait acquired": 2, "hold": 1, "locks_held": 1})
			e.check(l.Unlock())
		}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, nil, func(e *env) {
				c.use(e, e.Context())
				e.expect(samples{"wait acquired": c.holds, "hold": c.holds})
				e.expectLog()
			})
		})
	}
}

func TestMultiRollsBack(t *testing.T) {
	run(t, nil, func(e *env) {
		defer e.lease(e.rival.Mutex("b", nil).Lock(e.Context())).Unlock()
		if _, err := e.c.Multi([]string{"a", "b"}, nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
			e.Fatal(err)
		}
		e.expect(samples{"wait acquired": 1, "wait busy": 1, "hold": 1})
		e.expectLog()
	})
}

func TestClose(t *testing.T) {
	run(t, nil, func(e *env) {
		l := e.lock("a", nil)
		go e.c.Mutex("a", nil).Lock(e.Context())
		synctest.Wait()
		closed := make(chan error)
		go func() { closed <- e.c.Close(e.Context()) }()
		want := samples{"wait acquired": 1, "wait canceled": 1, "hold": 1, "losses closed": 1}
		e.expect(want)
		e.check(l.Unlock())
		e.check(<-closed)
		e.expect(want)
		e.expectLog("INFO lost closed")
	})
}
