//go:build unix

package cases_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// Time spent waiting does not count against the new lease's TTL. A Mutex can be
// reused after being idle for longer than its TTL.
func TestB127WaitingDoesNotShortenLease(t *testing.T) {
	waiting := func(e *env) {
		a, b := e.client(), e.client()
		a.lock("k", e.noRenew(20)) // never released
		p := b.startLock(context.Background(), "k", &holdfast.MutexOptions{TTL: e.sec(20), NoRenew: true, Wait: e.sec(30) + e.slack})
		l := p.acquired(e.sec(20))
		if left := l.Deadline().Sub(p.returnedAt); left < e.sec(15) {
			e.Errorf("new lease has only %v of %v left", left, e.sec(20))
		}
		e.unlock(l)

		m := b.Mutex("reused", e.ttl(8))
		for range 2 {
			l, err := m.Lock(context.Background())
			e.noErr(err)
			e.unlock(l)
			e.sleep(e.sec(9))
		}
		if !e.allFree() {
			e.Error("a lock is still held")
		}
	}
	eachStore(t, waiting)
	inOwnRedis(t, "skewed server clock", redistest.Spec{Clock: true}, func(e *env) {
		e.redis.Skew(time.Hour)
		waiting(e)
	})
	t.Run("grant arrives too late", func(t *testing.T) {
		inMemory(t, func(e *env) {
			a := e.client()
			a.net.Plan(func(c drivertest.Call) drivertest.Fault {
				if c.Method == drivertest.Try {
					return drivertest.Fault{After: e.sec(10)}
				}
				return drivertest.Fault{}
			})
			_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: e.sec(20), Patience: e.sec(15)}).Lock(context.Background())
			e.wantErr(err, holdfast.ErrUnavailable)
			a.net.Plan(nil)
			e.eventually(e.sec(4), "the grant is released in the background", func() bool { return !e.held("k") })
			e.consistently(e.sec(30), "the lock stays free", func() bool { return !e.held("k") })
		})
	})
}

// Client clocks do not affect who holds a lock, because TTLs are sent as durations.
func TestB125ClientClockSkewIsHarmless(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		a.lock("k", e.ttl(10))
		r := driver.Request{ // from a client whose clock is an hour ahead
			Name: "k", Kind: driver.Mutex, Owner: "skewed:1", TTL: e.sec(10), NotAfter: time.Now().Add(time.Hour),
		}
		before := e.snapshot("k")
		if g, err := e.direct.Try(context.Background(), r); err == nil {
			e.Errorf("a skewed client was granted %+v", g)
		}
		e.wantUnchanged("k", before)
	})
	for name, step := range map[string]time.Duration{"behind": -time.Hour, "ahead": time.Hour} {
		inOwnRedis(t, "clients an hour "+name, redistest.Spec{Clock: true}, func(e *env) {
			e.redis.Skew(-step)
			a, b := e.client(), e.client()
			begin := time.Now()
			a.lock("fixed", e.noRenew(8))
			l := a.lock("k", e.ttl(8))
			p := b.startWaiter(context.Background(), "k", e.ttlWait(8, 60))
			b.lock("fixed", e.ttl(8))
			if took := time.Since(begin); took < e.sec(8) {
				e.Errorf("a hold of %v ended after %v", e.sec(8), took)
			}
			e.consistently(e.sec(8), "a holds and renews", func() bool { return l.Check() == nil && e.held("k") })
			h, err := b.Holder(context.Background(), "k")
			e.noErr(err)
			if left := time.Until(h.Until); left <= 0 || left > e.sec(8) {
				e.Errorf("Holder reports %v left of a %v TTL", left, e.sec(8))
			}
			e.unlock(l)
			e.unlock(p.acquired(e.sec(1)))
		})
	}
}
