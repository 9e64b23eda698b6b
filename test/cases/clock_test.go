//go:build unix

package cases_test

import (
	"context"
	"strings"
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

// A process that wakes up past its deadline says so at its first look, whatever
// its timers have had time to do. The machine's suspend is tested with the
// client's clock.
func TestB129FirstLookAfterASleep(t *testing.T) {
	t.Parallel()
	eachProcess(t, "process", func(w *world) {
		b := w.client()
		for _, look := range []string{"alive", "check", "look", "look"} {
			a := w.process()
			a.must("lock k %v", w.s(10))
			if look == "look" {
				a.send("look k")
				w.pass(poll) // it looks all the time
			}
			a.freeze()
			l := b.lock("k", w.ttl(10)) // when a's hold has expired
			if look != "look" {
				a.send("%s k", look)
			}
			a.thaw()
			if got := a.answer(); !strings.HasPrefix(got, "lost") {
				w.Errorf("%s says %q while another holds the lock", look, got)
			}
			if got := a.ask("unlock k"); got != "lost" {
				w.Errorf("unlock says %q", got)
			}
			w.is(l.Check(), nil)
			if got := w.holding("k").Token; got != l.Token() {
				w.Errorf("the store has token %d, b has %d", got, l.Token())
			}
			w.unlock(l)
			a.kill()
		}
	})
}

// A server whose clock runs on while a holder's stands still, or is set ahead, has
// freed the lock: the holder learns by its next renewal, and has the smaller
// token.
func TestB129ServerAheadOfAHolder(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(w *world) {
		a, b := w.client(), w.client()
		la := a.lock("k", w.ttl(10))
		w.redis.Skew(time.Minute)
		lb := b.lock("k", w.ttl(10))
		_, cause := w.ended(la, w.s(10)/3)
		w.is(cause, holdfast.ErrLost)
		w.is(la.Unlock(), holdfast.ErrLost)
		w.throughout(w.s(9), "b holds", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			w.Errorf("b has token %d, a had %d", lb.Token(), la.Token())
		}
		w.unlock(lb)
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
