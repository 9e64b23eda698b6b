package memstore

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func (c *store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent := time.Now()
	return c.step(ctx, func(s *Server, now time.Time) (driver.Grant, error) {
		l := s.lookup(t.From.Name, now)
		h, err := l.liveHold(t.From.Owner)
		if errors.Is(err, driver.ErrGone) {
			h, err = l.liveHold(t.To) // a duplicate
		}
		if err != nil {
			return driver.Grant{}, err
		}
		l.holds.remove(h)
		h.owner, h.first, h.client, h.detached, h.handoff = t.To, h.token, c, t.Detached, nil
		l.holds.add(h)
		l.holds.extend(h, now, t.TTL)
		return grant(driver.Request{Name: t.From.Name, TTL: t.TTL}, h, sent, now), nil
	})
}
