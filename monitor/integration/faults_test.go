package integration_test

import (
	"context"
	"errors"
	"runtime"
	"runtime/metrics"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Each loss counts once, although Unlock reports it again.
func TestLosses(t *testing.T) {
	for _, c := range []struct {
		name, cause, level string
		options            holdfast.MutexOptions
		fault              func(*env)
	}{
		{"found by a renewal", "gone", "ERROR", holdfast.MutexOptions{}, func(e *env) { e.lab.Lose("a"); time.Sleep(time.Minute) }},
		{"found by Unlock", "gone", "ERROR", holdfast.MutexOptions{}, func(e *env) { e.lab.Lose("a") }},
		{"revoked", "revoked", "WARN", holdfast.MutexOptions{}, func(e *env) { e.lab.Revoke("a") }},
		{"not renewed", "expired", "ERROR", holdfast.MutexOptions{NoRenew: true}, func(*env) { time.Sleep(time.Minute) }},
		{"MaxHold", "max_hold", "WARN", holdfast.MutexOptions{MaxHold: time.Second}, func(*env) { time.Sleep(time.Minute) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			run(t, nil, func(e *env) {
				l := e.lock("a", &c.options)
				c.fault(e)
				synctest.Wait()
				l.Unlock()
				l.Unlock()
				e.expect(samples{"wait acquired": 1, "hold": 1, "losses " + c.cause: 1})
				if line := c.level + " lost " + c.cause; e.log.count(line) != 1 || len(e.log.all()) != 1 {
					e.Errorf("log: %q, want only %q", e.log.all(), line)
				}
			})
		})
	}
}

func TestDroppedLeaseIsCountedAndStaysHeld(t *testing.T) {
	run(t, nil, func(e *env) {
		e.lock("a", nil)
		runtime.GC()
		// The lease's cleanup runs outside the bubble, so synctest.Wait does not wait for it.
		n := []metrics.Sample{{Name: "/gc/cleanups/executed:cleanups"}, {Name: "/gc/cleanups/queued:cleanups"}}
		for metrics.Read(n); n[0].Value.Uint64() < n[1].Value.Uint64(); metrics.Read(n) {
			runtime.Gosched()
		}
		time.Sleep(time.Minute)
		e.expect(samples{"wait acquired": 1, "locks_held": 1, "leaks": 1})
		e.expectLog("WARN leaked")
	})
}

func TestPartitionedHolder(t *testing.T) {
	run(t, nil, func(e *env) {
		l := e.lock("a", nil)
		e.c.Partition()
		time.Sleep(time.Minute)
		l.Unlock()
		e.expect(samples{"wait acquired": 1, "hold": 1, "losses expired": 1, "renewal_failures": e.log.count("WARN renewal failed")})
		e.expectLog("WARN renewal failed", "ERROR lost expired")
	})
}

func TestLateRenewal(t *testing.T) {
	run(t, nil, func(e *env) {
		l := e.lock("a", nil)
		e.c.Partition()
		time.Sleep(21 * time.Second) // the renewal was due after 10 s
		e.c.Heal()
		time.Sleep(time.Minute)
		e.check(l.Unlock())
		e.expect(samples{"wait acquired": 1, "hold": 1, "late_renewals": 1, "renewal_failures": e.log.count("WARN renewal failed")})
		e.expectLog("WARN renewal failed", "WARN renewed late")
	})
}

// A wait that runs out while the store fails is an error, not a timeout.
func TestPartitionedWaiter(t *testing.T) {
	run(t, nil, func(e *env) {
		e.check(e.c.Do(e.Context(), "a", nothing))
		e.c.Partition()
		e.c.Mutex("a", &holdfast.MutexOptions{Wait: 10 * time.Second}).Lock(e.Context())
		e.expectLog("WARN acquire failed", "WARN not acquired error")
		e.expect(samples{"wait acquired": 1, "hold": 1, "wait error": 1, "request_failures acquire": e.log.count("WARN acquire failed")})
	})
}

func TestRepeatedUnlock(t *testing.T) {
	run(t, nil, func(e *env) {
		l := e.lock("a", nil)
		e.c.Partition()
		for range 2 {
			if err := l.Unlock(); !errors.Is(err, holdfast.ErrUnavailable) {
				e.Fatalf("Unlock: %v, want ErrUnavailable", err)
			}
		}
		e.c.Heal()
		e.check(l.Unlock())
		e.expect(samples{"wait acquired": 1, "hold": 1, "request_failures release": 2})
		e.expectLog("WARN release failed")
	})
}

func TestDeadlock(t *testing.T) {
	run(t, nil, func(e *env) {
		a, b := e.lock("a", nil), e.lease(e.rival.Mutex("b", nil).Lock(e.Context()))
		ctx, cancel := context.WithCancel(e.Context())
		var wg sync.WaitGroup
		wg.Go(func() { e.c.Mutex("b", nil).Lock(a.Bind(ctx)) })
		wg.Go(func() { e.rival.Mutex("a", nil).Lock(b.Bind(ctx)) })
		time.Sleep(2 * time.Minute)
		e.expect(samples{"wait acquired": 1, "locks_held": 1, "calls_waiting": 1, "deadlocks": 1})
		cancel()
		wg.Wait()
		e.check(errors.Join(a.Unlock(), b.Unlock()))
		e.expect(samples{"wait acquired": 1, "wait canceled": 1, "hold": 1, "deadlocks": 1})
		e.expectLog("ERROR deadlocked")
	})
}
