package integration_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestOnlyTimeoutsBehindALongHoldCountAsBlocked(t *testing.T) {
	run(t, nil, func(e *env) {
		buy := func(name string) { e.c.Mutex(name, &holdfast.MutexOptions{Wait: 3 * time.Second}).Lock(e.Context()) }
		defer e.lease(e.rival.Mutex("stuck", nil).Lock(e.Context())).Unlock()
		for range 3 {
			busy := e.lease(e.rival.Mutex("busy", nil).Lock(e.Context()))
			time.Sleep(50 * time.Second)
			buy("busy")
			e.check(busy.Unlock())
		}
		e.c.Mutex("stuck", nil).TryLock(e.Context())
		e.expect(samples{"wait timeout": 3, "wait busy": 1})
		buy("stuck")
		e.expect(samples{"wait timeout": 4, "wait busy": 1, "blocked_calls": 1})
	})
}

// The store does not show such waiters, so no console can report this lock.
func TestCallBehindItsOwnClientCountsAsBlocked(t *testing.T) {
	run(t, nil, func(e *env) {
		defer e.lock("stuck", nil).Unlock()
		time.Sleep(time.Minute)
		ctx, cancel := context.WithTimeout(e.Context(), 3*time.Second)
		defer cancel()
		e.c.Mutex("stuck", nil).Lock(ctx)
		e.expect(samples{"wait acquired": 1, "locks_held": 1, "wait timeout": 1, "blocked_calls": 1})
	})
}

func TestLeaderWithoutProgressIsALossWithItsOwnCause(t *testing.T) {
	run(t, nil, func(e *env) {
		l := e.lease(e.c.Election("a", &holdfast.ElectionOptions{ProgressTimeout: time.Minute}).Campaign(e.Context(), ""))
		<-l.Context().Done()
		l.Unlock()
		e.expect(samples{"wait acquired": 1, "hold": 1, "losses no_progress": 1})
		e.expectLog("ERROR lost no_progress")
	})
}
