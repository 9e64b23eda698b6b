//go:build unix

package cases_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A waiter that gets in after a time longer than the TTL has nearly all of its
// own TTL, and a Mutex can be used again however late.
func TestB127WaitingCostsNoValidity(t *testing.T) {
	waiting := func(w *world) {
		a, b := w.client(), w.client()
		a.lock("k", w.fixed(20)) // and never unlocks
		p := b.begin(context.Background(), "k", &holdfast.MutexOptions{TTL: w.s(20), NoRenew: true, Wait: w.s(30) + w.slack})
		l := p.gets(w.s(20))
		if left := l.Deadline().Sub(p.at); left < w.s(15) {
			w.Errorf("%v of %v are left", left, w.s(20))
		}
		w.unlock(l)

		m := b.Mutex("once more", w.ttl(8))
		for range 2 {
			l, err := m.Lock(context.Background())
			w.is(err, nil)
			w.unlock(l)
			w.pass(w.s(9))
		}
		if !w.nothing() {
			w.Error("something is still held")
		}
	}
	eachStore(t, waiting)
	inOwnRedis(t, "another clock", redistest.Spec{Clock: true}, func(w *world) {
		w.redis.Skew(time.Hour)
		waiting(w)
	})
	t.Run("failed", func(t *testing.T) { // by a grant whose answer takes too long
		inMemory(t, func(w *world) {
			a := w.client()
			a.net.Plan(func(c drivertest.Call) drivertest.Fault {
				if c.Method == drivertest.Try {
					return drivertest.Fault{After: w.s(10)}
				}
				return drivertest.Fault{}
			})
			_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: w.s(20), Patience: w.s(15)}).Lock(context.Background())
			w.is(err, holdfast.ErrUnavailable)
			a.net.Plan(nil)
			w.soon(w.s(4), "the grant is given back", func() bool { return !w.held("k") })
			w.throughout(w.s(30), "and stays so", func() bool { return !w.held("k") })
		})
	})
}

// No clock of a client decides who holds a lock: only durations travel.
func TestB125OnlyDurationsTravel(t *testing.T) {
	eachStore(t, func(w *world) {
		a := w.client()
		a.lock("k", w.ttl(10))
		r := driver.Request{ // of a client whose clock is an hour ahead
			Name: "k", Kind: driver.Mutex, Owner: "skewed:1", TTL: w.s(10), NotAfter: time.Now().Add(time.Hour),
		}
		before := w.state("k")
		if g, err := w.eye.Try(context.Background(), r); err == nil {
			w.Errorf("a skewed client was granted %+v", g)
		}
		w.untouched("k", before)
	})
	for name, step := range map[string]time.Duration{"behind": -time.Hour, "ahead": time.Hour} {
		inOwnRedis(t, "clients an hour "+name, redistest.Spec{Clock: true}, func(w *world) {
			w.redis.Skew(-step)
			a, b := w.client(), w.client()
			begin := time.Now()
			a.lock("fixed", w.fixed(8))
			l := a.lock("k", w.ttl(8))
			p := b.queue(context.Background(), "k", w.within(8, 60))
			b.lock("fixed", w.ttl(8))
			if took := time.Since(begin); took < w.s(8) {
				w.Errorf("a hold of %v ended after %v", w.s(8), took)
			}
			w.throughout(w.s(8), "a holds and renews", func() bool { return l.Check() == nil && w.held("k") })
			h, err := b.Holder(context.Background(), "k")
			w.is(err, nil)
			if left := time.Until(h.Until); left <= 0 || left > w.s(8) {
				w.Errorf("Holder says that %v are left of %v", left, w.s(8))
			}
			w.unlock(l)
			w.unlock(p.gets(w.s(1)))
		})
	}
}
