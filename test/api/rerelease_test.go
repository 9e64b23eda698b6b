package api

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

var notSent = drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable}

// The first request never left, so only the reaper's can explain a missing hold. That one is
// still in flight when the second Unlock gets its reply.
func TestUnlockAgainAfterAnUnsentRelease(t *testing.T) {
	for _, lost := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lock(a, "k", nil)
			if lost {
				e.dropHold(a, "k")
			}
			a.net.Next(drivertest.Release, notSent, drivertest.Fault{After: time.Second})
			e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
			time.Sleep(time.Millisecond)
			if err := l.Unlock(); lost {
				e.wantErr(err, holdfast.ErrLost)
			} else {
				e.noErr(err)
			}
		})
	}
}

func TestUnlockAgainAfterARevocation(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lock(a, "k", nil)
		operator := e.open(nil)
		h, err := operator.Holder(e.Context(), "k")
		e.noErr(err)
		a.net.Next(drivertest.Release, drivertest.Fault{Before: time.Second, LoseReply: true})
		time.AfterFunc(time.Millisecond, func() {
			e.noErr(operator.Revoke(e.Context(), h, &holdfast.RevokeOptions{Now: true}))
			e.unlock(e.lock(operator, "k", nil))
		})
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		e.wantErr(l.Unlock(), holdfast.ErrUnknown)
	})
}

// noCounters is a store that reports no token for a missing hold.
type noCounters struct {
	driver.Store
	weak []driver.Weakness
}

func (s noCounters) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Weak = s.weak
	return p
}

func (s noCounters) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	r, err := s.Store.Release(ctx, h)
	r.Token = 0
	return r, err
}

func (s noCounters) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	return s.Store.Inspect(ctx, name)
}

func TestUnlockAgainWithoutALatestToken(t *testing.T) {
	etcd := []driver.Weakness{driver.TokensRestart}
	for _, c := range []struct {
		name  string
		weak  []driver.Weakness
		taken bool
		want  error
	}{
		{name: "free", weak: etcd},
		{name: "acquired during the work", weak: etcd, taken: true, want: holdfast.ErrUnknown},
		{name: "counter lost", weak: []driver.Weakness{driver.TokensRestart, driver.LosesOnFailover}, want: holdfast.ErrUnknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.openOn(noCounters{e.srv.Store(), c.weak}, nil)
				l := e.lock(a, "k", nil)
				if c.taken {
					e.dropHold(a, "k")
					defer e.unlock(e.lock(e.open(nil), "k", nil))
				}
				a.net.Next(drivertest.Release, drivertest.Fault{LoseReply: true})
				e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
				if err := l.Unlock(); !errors.Is(err, c.want) {
					e.Errorf("the second Unlock returned %v, want %v", err, c.want)
				}
			})
		})
	}
}
