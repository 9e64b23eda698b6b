package memstore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// wait describes an owner that waits without a ticket.
type wait struct {
	client *store
	since  time.Time
}

// BeginWait implements driver.WaitTracker.
func (c *store) BeginWait(name, owner string) (end func()) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	l := s.lookup(name, now)
	if l.waits == nil {
		l.waits = map[string]wait{}
	}
	l.waits[owner] = wait{c, now}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(l.waits, owner)
	}
}

func (c *store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	return c.step(ctx, func(s *Server, now time.Time) ([]driver.Ticket, error) {
		ts := s.lookup(name, now).waiters(now)
		return ts[:min(len(ts), driver.MaxTickets)], nil
	})
}

// waiters returns the live tickets, and then the owners that wait without one.
func (l *lock) waiters(now time.Time) (ts []driver.Ticket) {
	for _, t := range l.queue.tickets {
		if t.alive(now) {
			ts = append(ts, driver.Ticket{
				Kind: t.request.Kind, Owner: t.request.Owner, Client: t.client.info, Since: t.since, Permits: t.request.Permits,
			})
		}
	}
	queued := len(ts)
	add := func(owner string, w wait) {
		if !w.client.isClosed() && l.queue.byOwner[owner] == nil && l.holds.find(owner) == nil {
			ts = append(ts, driver.Ticket{Kind: driver.Mutex, Owner: owner, Client: w.client.info, Since: w.since})
		}
	}
	for owner, w := range l.waits {
		add(owner, w)
	}
	for w := range l.watchers {
		if _, tracked := l.waits[w.owner]; !tracked { // a wrapper of the store may hide BeginWait
			add(w.owner, wait{client: w.client})
		}
	}
	slices.SortFunc(ts[queued:], func(a, b driver.Ticket) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Owner, b.Owner)) })
	return ts
}
