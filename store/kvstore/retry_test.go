package kvstore_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
)

// gatewayTimeout is the error of an HTTP 504 with Retry-After.
func gatewayTimeout(retryAfter time.Duration) error {
	return lockerr.WithRetryAfter(lockerr.Matching(fmt.Errorf("%w: HTTP 504", driver.ErrUnknown), driver.ErrTemporary), retryAfter)
}

// writingCalls prepare a call that writes once, and return it.
var writingCalls = map[string]func(*testing.T, *kvmem.Link) func() error{
	"Revoke": func(t *testing.T, l *kvmem.Link) func() error {
		acquire(t, l.Store(t), time.Hour)
		c := l.Client(t)
		h, err := c.Holder(t.Context(), "x")
		must(t, err)
		return func() error { return c.Revoke(t.Context(), h, &holdfast.RevokeOptions{Now: true}) }
	},
	"Unlock with a waiter": func(t *testing.T, l *kvmem.Link) func() error {
		lease, waiter := lock(t, l.Client(t), nil), l.Link(0).Client(t)
		go func() { _ = waiter.Do(t.Context(), "x", nothing) }()
		time.Sleep(time.Second)
		must(t, lease.Extend(t.Context(), time.Minute)) // reads the ticket
		return lease.Unlock
	},
	"Release": func(t *testing.T, l *kvmem.Link) func() error {
		c := l.Client(t)
		h, err := lock(t, c, nil).Detach(t.Context())
		must(t, err)
		return func() error { return c.Release(t.Context(), h) }
	},
	"Detach": func(t *testing.T, l *kvmem.Link) func() error {
		lease := lock(t, l.Client(t), nil)
		return func() error { _, err := lease.Detach(t.Context()); return err }
	},
	"Downgrade": func(t *testing.T, l *kvmem.Link) func() error {
		s, r := l.Store(t), request(time.Hour)
		r.Kind = driver.Write
		g, err := s.Try(t.Context(), r)
		must(t, err)
		return func() error { return s.Downgrade(t.Context(), g.Hold) }
	},
	"TryLock": func(t *testing.T, l *kvmem.Link) func() error {
		m := l.Client(t).Mutex("x", nil)
		return func() error { return m.TryDo(t.Context(), nothing) }
	},
	"Extend": func(t *testing.T, l *kvmem.Link) func() error {
		lease := lock(t, l.Client(t), nil)
		return func() error { return errors.Join(lease.Extend(t.Context(), time.Hour), lease.Unlock()) }
	},
	"CountDown": func(t *testing.T, l *kvmem.Link) func() error {
		latch := l.Client(t).Latch("x", nil)
		_, err := latch.Set(t.Context(), 3)
		must(t, err)
		return func() error {
			if n, err := latch.CountDown(t.Context()); n != 2 || err != nil {
				return fmt.Errorf("CountDown returned %d, %v", n, err)
			}
			return nil
		}
	},
}

func TestWriteThatAGatewayGaveUpOnHasItsResult(t *testing.T) {
	for fault, f := range map[string]struct {
		applied                     bool
		retryAfter, throttle, least time.Duration
	}{
		"applied":            {applied: true, retryAfter: time.Second},
		"long delay":         {applied: true, retryAfter: time.Minute},
		"not applied":        {retryAfter: time.Second, least: time.Second},
		"throttled":          {applied: true, throttle: 700 * ms},
		"throttled for long": {applied: true, retryAfter: time.Second, throttle: 1200 * ms},
	} {
		for name, prepare := range writingCalls {
			t.Run(fault+"/"+name, func(t *testing.T) {
				on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
					l := s.Link(ms)
					call := prepare(t, l)
					l.FailNext(func(_ context.Context, put func() error) error {
						if f.applied {
							must(t, put())
						}
						s.Throttle(f.throttle)
						return gatewayTimeout(f.retryAfter)
					})
					takes(t, f.least, 3*time.Second, func() { must(t, call()) })
				})
			})
		}
	}
}

func TestRevokeDoesNotDenyItsOwnEffect(t *testing.T) {
	for d := time.Second; d < 4*time.Second; d += 50 * ms {
		on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
			l := s.Link(ms)
			revoke := writingCalls["Revoke"](t, l)
			l.FailNext(func(ctx context.Context, put func() error) error {
				defer s.Throttle(d)
				return loseReply(ctx, put)
			})
			if err := revoke(); err != nil && !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("after throttling for %v: %v", d, err)
			}
		})
	}
}
