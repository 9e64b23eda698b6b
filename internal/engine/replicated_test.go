package engine_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// unreplicated is a request that the store executes, which does not count.
var unreplicated = drivertest.Fault{LoseReply: true, Err: driver.ErrNotReplicated}

// What the store granted without the replicas that were asked for is nobody's:
// TryLock gives it back, Lock asks again under the same owner.
func TestNotReplicated(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		a.net.Next(drivertest.Try, unreplicated)
		_, err := a.Mutex("k", nil).TryLock(w.Context())
		w.is(err, holdfast.ErrNotReplicated)
		synctest.Wait()
		if !w.free("k") {
			t.Error("what TryLock did not get is taken")
		}
		a.net.Forget()
		a.net.Next(drivertest.Try, unreplicated, unreplicated)
		l := w.lock(a, "k", nil)
		tries := a.calls(drivertest.Try)
		if len(tries) != 3 || tries[0].Owner != tries[2].Owner {
			t.Errorf("Lock asked %d times, as %v", len(tries), tries)
		}
		w.unlock(l)
	})
}

// A renewal without its replicas moves no deadline.
func TestRenewalNotReplicated(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(nil)
		l := w.lock(a, "k", nil)
		deadline := l.Deadline()
		a.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Renew {
				return unreplicated
			}
			return drivertest.Fault{}
		})
		<-l.Context().Done()
		w.is(context.Cause(l.Context()), holdfast.ErrLost)
		if late := time.Since(deadline); late != 0 {
			t.Errorf("the lease ended %v after its first deadline", late)
		}
	})
}

// hasty is a store of several servers, of which one is ahead.
type hasty struct {
	driver.Store
	early time.Duration
}

func (s hasty) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.Store.Try(ctx, r)
	g.Validity.Early = s.early
	return g, err
}

func (s hasty) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		v.Early = s.early
		done(i, v, err)
	})
}

// A lease ends sooner by as much as the clock of a server is ahead that may take
// over, but keeps half of its TTL; and it is renewed, and extended, as ever.
func TestClocksOfSuccessors(t *testing.T) {
	for early, want := range map[time.Duration]time.Duration{
		0: lasts, time.Second: lasts - time.Second, time.Hour: ttl / 2,
	} {
		inBubble(t, func(w *world) {
			a := w.openOn(hasty{w.srv.Store(), early}, nil)
			start := time.Now()
			l := w.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
			if got := l.Deadline().Sub(start); got != want {
				t.Errorf("%v ahead: the lease lasts %v, want %v", early, got, want)
			}
			if early < ttl {
				if err := l.Extend(w.Context(), time.Minute); err != nil || time.Until(l.Deadline()) < time.Minute {
					t.Errorf("%v ahead: extended to %v, %v", early, time.Until(l.Deadline()), err)
				}
			}
			w.unlock(l)

			l = w.lock(a, "k", &holdfast.MutexOptions{TTL: ttl})
			a.net.Forget()
			time.Sleep(ttl/3 + 1)
			if n := len(a.calls(drivertest.Renew)); n != 1 {
				t.Errorf("%v ahead: %d renewals after a third of the TTL", early, n)
			}
			w.unlock(l)
		})
	}
}
