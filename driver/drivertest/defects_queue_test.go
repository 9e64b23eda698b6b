package drivertest_test

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// queueDefects are defects of a store that declares a queue.
var queueDefects = map[string]defect{
	"the fastest waiter wins": {"queueing/order", func(s *hookedStore) { s.claimQueue(func() bool { return false }) }},
	"tickets are never removed": {"queueing/cancel queueing/expiry queueing/kept", func(s *hookedStore) {
		s.claimQueue(func() bool { return s.counter.Add(1) > 1 })
		s.wait = func(ctx context.Context, _ driver.Request, _ *driver.Busy) error {
			time.Sleep(time.Second)
			return ctx.Err()
		}
	}},
}

// claimQueue makes the store report tickets that it does not keep. Try returns Busy
// whenever blocked returns true.
func (s *hookedStore) claimQueue(blocked func() bool) {
	s.profile = func() driver.Profile {
		p := s.fullStore.Profile()
		p.Queue = true
		return p
	}
	s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
		if blocked() {
			return driver.Grant{}, &driver.Busy{Position: 1}
		}
		r.Queue = false
		g, err := s.fullStore.Try(ctx, r)
		if b, ok := errors.AsType[*driver.Busy](err); ok {
			b.Position = 1
		}
		return g, err
	}
}
