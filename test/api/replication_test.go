package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// unreplicated is a fault in which the store executes the request but too few
// replicas acknowledge it.
var unreplicated = drivertest.Fault{LoseReply: true, Err: driver.ErrNotReplicated}

// An unreplicated grant is not delivered. TryLock releases it, and Lock retries with
// the same owner ID.
func TestNotReplicated(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.net.Next(drivertest.Try, unreplicated)
		_, err := a.Mutex("k", nil).TryLock(e.Context())
		e.wantErr(err, holdfast.ErrNotReplicated)
		synctest.Wait()
		if !e.free("k") {
			t.Error("the unreplicated grant is still held")
		}
		a.net.Forget()
		a.net.Next(drivertest.Try, unreplicated, unreplicated)
		l := e.lock(a, "k", nil)
		tries := a.calls(drivertest.Try)
		if len(tries) != 3 || tries[0].Owner != tries[2].Owner {
			t.Errorf("Lock made %d attempts, want 3 with one owner ID: %v", len(tries), tries)
		}
		e.unlock(l)
	})
}

// An unreplicated renewal does not move the deadline.
func TestRenewalNotReplicated(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		deadline := l.Deadline()
		a.net.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Renew {
				return unreplicated
			}
			return drivertest.Fault{}
		})
		<-l.Context().Done()
		e.wantErr(context.Cause(l.Context()), holdfast.ErrLost)
		if late := time.Since(deadline); late != 0 {
			t.Errorf("the lease ended %v after its first deadline", late)
		}
	})
}

// skewedReplicaStore reports a replica whose clock is ahead by early.
type skewedReplicaStore struct {
	driver.Store
	early time.Duration
}

func (s skewedReplicaStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.Store.Try(ctx, r)
	g.Validity.Early = s.early
	return g, err
}

func (s skewedReplicaStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		v.Early = s.early
		done(i, v, err)
	})
}

// If a replica's clock is ahead, the lease is shortened by the skew, but not below
// half the TTL. Renewal and Extend work as usual.
func TestReplicaClockSkew(t *testing.T) {
	for early, want := range map[time.Duration]time.Duration{
		0: leaseDuration, time.Second: leaseDuration - time.Second, time.Hour: ttl / 2,
	} {
		inBubble(t, func(e *env) {
			a := e.openOn(skewedReplicaStore{e.srv.Store(), early}, nil)
			start := time.Now()
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
			if got := l.Deadline().Sub(start); got != want {
				t.Errorf("skew %v: the lease lasts %v, want %v", early, got, want)
			}
			if early < ttl {
				if err := l.Extend(e.Context(), time.Minute); err != nil || time.Until(l.Deadline()) < time.Minute {
					t.Errorf("skew %v: extended to %v, %v", early, time.Until(l.Deadline()), err)
				}
			}
			e.unlock(l)

			l = e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl})
			a.net.Forget()
			time.Sleep(ttl/3 + 1)
			if n := len(a.calls(drivertest.Renew)); n != 1 {
				t.Errorf("skew %v: %d renewals after a third of the TTL", early, n)
			}
			e.unlock(l)
		})
	}
}
