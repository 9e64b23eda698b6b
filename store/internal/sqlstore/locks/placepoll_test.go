package locks

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (l *oneLock) earlier(p *sqlstore.Place, visit func(*sqlstore.Ticket)) {
	least, n := time.Now().Add(p.Margin), 0
	for i := range l.tickets {
		t := &l.tickets[i]
		if n == sqlstore.MaxAhead || p.Arrival > 0 && t.Arrival >= p.Arrival {
			return
		}
		if t.Name == p.Line && l.expiry[t.ID].After(least) && t.Owner != l.row.Owner {
			visit(t)
			n++
		}
	}
}

func (l *oneLock) Places(_ context.Context, places []*sqlstore.Place) error {
	return l.do("place", func() {
		for _, p := range places {
			if p.Row = l.row; l.row.State == sqlstore.Free {
				p.Row.Left = time.Until(l.freed)
			}
			since := time.Now()
			if i := slices.IndexFunc(l.tickets, func(t sqlstore.Ticket) bool { return t.ID == p.ID }); i >= 0 {
				p.Arrival, p.Counts, since = l.tickets[i].Arrival, time.Until(l.expiry[p.ID]) > p.Margin, l.since[p.ID]
			}
			l.earlier(p, func(t *sqlstore.Ticket) {
				if p.Ahead++; t.Kind != driver.Read {
					p.Turns++
				}
				p.Seniority = max(p.Seniority, since.Sub(l.since[t.ID]))
			})
		}
	})
}

func (l *oneLock) Earlier(_ context.Context, p *sqlstore.Place) (ids []int64, err error) {
	err = l.do("earlier", func() { l.earlier(p, func(t *sqlstore.Ticket) { ids = append(ids, t.ID) }) })
	return ids, err
}

func (c *link) Places(ctx context.Context, places []*sqlstore.Place) error {
	return c.send(ctx, func() error { return c.oneLock.Places(ctx, places) })
}

func (c *link) Arrivals(ctx context.Context, ids []int64) (arrivals map[int64]int64, err error) {
	err = c.send(ctx, func() (err error) {
		arrivals, err = c.oneLock.Arrivals(ctx, ids)
		return err
	})
	return arrivals, err
}

func (l *oneLock) Arrivals(_ context.Context, ids []int64) (map[int64]int64, error) {
	arrivals := make(map[int64]int64)
	return arrivals, l.do("arrivals", func() {
		for _, t := range l.tickets {
			if slices.Contains(ids, t.ID) {
				arrivals[t.ID] = t.Arrival
			}
		}
	})
}
