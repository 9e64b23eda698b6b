package memstore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func (c *store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	return c.step(ctx, func(s *Server, now time.Time) ([]driver.Holding, error) {
		if name != "" {
			return s.lookup(name, now).holdings(name, now), nil
		}
		var all []driver.Holding
		for name, l := range s.locks {
			s.settle(l, now)
			all = append(all, l.holdings(name, now)...)
		}
		slices.SortStableFunc(all, func(a, b driver.Holding) int { return cmp.Compare(a.Name, b.Name) })
		return all, nil
	})
}

func (l *lock) holdings(name string, now time.Time) []driver.Holding {
	var hs []driver.Holding
	waiters := len(l.waiters(now))
	for _, h := range l.holds.byExpiry {
		hs = append(hs, driver.Holding{
			Name: name, Kind: h.kind, Owner: h.owner, Client: h.client.info, Token: h.token,
			Since: h.since, Left: h.expires.Sub(now),
			Resting: h.tombstone, Revoked: h.revoked, Detached: h.detached, Waiters: waiters,
			Permits: h.permits, Capacity: h.capacity,
		})
	}
	slices.SortFunc(hs, func(a, b driver.Holding) int { return cmp.Compare(a.Token, b.Token) })
	return hs
}

// Break marks a hold as revoked, and deletes it if freeNow is set. Unlike Release, it
// also matches tombstones.
func (c *store) Break(ctx context.Context, name, owner string, token int64, freeNow bool) error {
	holder, err := c.step(ctx, func(s *Server, now time.Time) (*store, error) {
		l := s.lookup(name, now)
		h := l.holds.find(owner)
		if h == nil || h.token != token {
			return nil, driver.ErrGone
		}
		h.revoked = true
		if freeNow {
			s.endHold(l, h, now, 0)
		}
		return h.client, nil
	})
	if err == nil {
		holder.sendEvent(driver.Event{Kind: driver.Revoked, Name: name, Owner: owner})
	}
	return err
}

// Ping implements driver.Store.
func (c *store) Ping(ctx context.Context) error { return c.ready(ctx) }

// Diagnose implements driver.Store. The store has no settings to check.
func (c *store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	if err := c.ready(ctx); err != nil {
		return nil, err
	}
	return []driver.Finding{{
		Check: "settings", Severity: driver.Fine, Found: "nothing to configure; locks exist only in this process",
	}}, nil
}
