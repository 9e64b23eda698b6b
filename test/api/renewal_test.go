package api

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// cappedRenewStore confirms at most the requested TTL even if the hold has more time
// left, as the driver contract allows.
type cappedRenewStore struct{ driver.Store }

func (s cappedRenewStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		v.TTL = min(v.TTL, hs[i].TTL)
		done(i, v, err)
	})
}

// The deadline never moves back, even if a renewal confirms less time than an
// earlier extension.
func TestDeadlineOnlyMovesForward(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(cappedRenewStore{e.srv.Store()}, nil)
		l := e.lock(a, "k", nil)
		if err := l.Extend(e.Context(), 5*time.Minute); err != nil {
			t.Fatal(err)
		}
		far := l.Deadline()
		if err := l.Extend(e.Context(), time.Until(far)+time.Second); err != nil {
			t.Fatal(err)
		}
		for range 600 {
			time.Sleep(time.Second)
			now := l.Deadline()
			if now.Before(far) {
				t.Fatalf("the deadline moved back by %v", far.Sub(now))
			}
			far = now
		}
		e.unlock(l)
	})
}

// A hold has at most one renewal in flight. A slow renewal delays the next one.
func TestOneRenewalAtATime(t *testing.T) {
	inBubble(t, func(e *env) {
		s := &slowRenewStore{Store: e.srv.Store()}
		a := e.openOn(s, nil)
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 3 * time.Second})
		for range 20 {
			if err := l.Extend(e.Context(), 3*time.Second); err != nil {
				t.Fatal(err)
			}
			time.Sleep(700 * time.Millisecond)
		}
		if n := s.overlaps.Load(); n > 0 {
			t.Errorf("%d renewals of one hold overlapped", n)
		}
		e.unlock(l)
	})
}

// slowRenewStore takes 500 ms per renewal and counts overlapping renewals.
type slowRenewStore struct {
	driver.Store
	inFlight, overlaps atomic.Int32
}

func (s *slowRenewStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	if s.inFlight.Add(1) > 1 {
		s.overlaps.Add(1)
	}
	time.Sleep(500 * time.Millisecond)
	s.Store.Renew(ctx, hs, done)
	s.inFlight.Add(-1)
}
