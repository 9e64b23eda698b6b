package engine_test

import (
	"context"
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

// clockTokens is a store whose tokens follow its clock, and that may lose its counters.
type clockTokens struct {
	driver.Store
	flushed bool
}

func (s clockTokens) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Weak = []driver.Weakness{driver.TokenNeedsClock, driver.LosesOnEviction}
	return p
}

func (s clockTokens) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.Floor = time.Now().UnixMicro()
	return s.Store.Try(ctx, r)
}

func (s clockTokens) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	r, err := s.Store.Release(ctx, h)
	if s.flushed {
		r.Token = 0
	}
	return r, err
}

func TestUnlockAgainReadsTheLatestToken(t *testing.T) {
	for _, c := range []struct {
		name                 string
		flushed, takenBefore bool
	}{
		{name: "acquired after the release"},
		{name: "acquired during the work", takenBefore: true},
		{name: "counter lost", flushed: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, b := e.openOn(clockTokens{e.srv.Store(), c.flushed}, nil), e.openOn(clockTokens{Store: e.srv.Store()}, nil)
				l := e.lock(a, "k", nil)
				time.Sleep(time.Second)
				if c.takenBefore {
					e.dropHold(a, "k")
					e.unlock(e.lock(b, "k", nil))
				} else {
					time.AfterFunc(2*time.Second, func() { e.unlock(e.lock(b, "k", nil)) })
				}
				time.Sleep(time.Second / 2)
				a.net.Next(drivertest.Release, drivertest.Fault{LoseReply: true})
				e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
				if err := l.Unlock(); c.flushed || c.takenBefore {
					e.wantErr(err, holdfast.ErrUnknown)
				} else {
					e.noErr(err)
				}
			})
		})
	}
}
