package drivertest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// queueDefects are defects of a store that declares a queue.
var queueDefects = map[string]defect{
	"the fastest waiter wins": {"queueing/order queueing/fair-try queueing/rest queueing/break handoff/duplicates", func(s *hookedStore) { s.claimQueue(func() bool { return false }) }},
	"tickets are never removed": {"queueing/cancel queueing/expiry queueing/kept", func(s *hookedStore) {
		s.claimQueue(func() bool { return s.counter.Add(1) > 1 })
		s.wait = func(ctx context.Context, _ driver.Request, _ *driver.Busy) error {
			time.Sleep(time.Second)
			return ctx.Err()
		}
	}},
	"a client has only one ticket": {"queueing/one-client", func(s *hookedStore) {
		var latest atomic.Value
		s.alterRequest(func(r *driver.Request) {
			if !r.Queue {
				return
			}
			if owner, ok := latest.Swap(r.Owner).(string); ok && owner != r.Owner {
				_, _ = s.fullStore.Release(context.Background(), driver.Hold{Name: r.Name, Owner: owner})
			}
		})
	}},
	"every fair request leaves a ticket": {"queueing/fair-try", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) { r.Queue = r.Fair })
	}},
	"tickets ignore NotAfter and Floor": {"queueing/too-late handoff/floor", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) {
			if r.Queue {
				r.NotAfter, r.Floor = time.Time{}, 0
			}
		})
	}},
	"a hand-off counts from the notification": {"handoff/validity", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { g.Validity.Sent = time.Now() })
	}},
	"a hand-off reports the requested TTL": {"handoff/validity", func(s *hookedStore) {
		s.alterGrant(func(r driver.Request, g *driver.Grant) { g.Validity.TTL = r.TTL })
	}},
	"uses a notification without Handoff": {"handoff/confirm", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) { r.Handoff = true })
	}},
	"a notification never expires": {"handoff/expired", func(s *hookedStore) {
		s.keepNotification(func(time.Time) time.Time { return time.Now() })
	}},
	"a notification counts from a later ticket": {"handoff/stale", func(s *hookedStore) {
		s.keepNotification(func(lastTry time.Time) time.Time { return lastTry })
	}},
	"Release without a token keeps a hold": {"handoff/cancel", func(s *hookedStore) {
		s.alterRelease(func(h *driver.Hold) {
			if h.Token == 0 && s.holding(context.Background(), h.Name).Owner == h.Owner {
				h.Owner = ""
			}
		})
	}},
}

// keepNotification makes the store answer from a notification of any age, with the
// Validity.Sent that sent returns.
func (s *hookedStore) keepNotification(sent func(lastTry time.Time) time.Time) {
	var notified driver.Holding
	var lastTry time.Time
	s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
		err := s.fullStore.Wait(ctx, r, b)
		notified = s.holding(ctx, r.Name)
		return err
	}
	s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
		if r.Handoff && notified.Owner == r.Owner {
			return driver.Grant{Validity: driver.Validity{Sent: sent(lastTry), TTL: r.TTL}}, nil
		}
		lastTry = time.Now()
		return s.fullStore.Try(ctx, r)
	}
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
