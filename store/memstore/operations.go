package memstore

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// ready returns an error if the client is closed or ctx is done.
func (c *store) ready(ctx context.Context) error {
	if c.isClosed() {
		return driver.ErrClosed
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	return nil
}

// step runs f as one atomic step on the server, if the client is ready.
func (c *store) step[T any](ctx context.Context, f func(s *Server, now time.Time) (T, error)) (none T, _ error) {
	if err := c.ready(ctx); err != nil {
		return none, err
	}
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	return f(c.server, time.Now())
}

// do is like step, for an f that returns only an error.
func (c *store) do(ctx context.Context, f func(s *Server, now time.Time) error) error {
	_, err := c.step(ctx, func(s *Server, now time.Time) (any, error) { return nil, f(s, now) })
	return err
}

func (c *store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	return c.step(ctx, func(s *Server, now time.Time) (driver.Grant, error) {
		if err := c.checkRequest(r, now); err != nil {
			return driver.Grant{}, err
		}
		l := s.lookupOrCreate(r.Name, now)
		h := l.holdOf(r.Owner)
		if h != nil && !h.revoked {
			return l.regrant(r, h, sent, now), nil
		}
		if err := l.checkUse(r, now); err != nil {
			return driver.Grant{}, err
		}
		if b := l.busyFor(r, now); b != nil {
			if r.Queue {
				b.Position = l.enqueue(c, r, now)
			}
			return driver.Grant{}, b
		}
		h, err := c.acquire(l, r, now)
		if err != nil {
			return driver.Grant{}, err
		}
		s.schedule(l, now)
		return grant(r, h, sent, now), nil
	})
}

// regrant answers a request of h's own owner.
func (l *lock) regrant(r driver.Request, h *hold, sent, now time.Time) driver.Grant {
	t := h.handoff
	h.handoff = nil
	if t != nil && r.Handoff {
		// This is the answer that a network store can give without a request.
		g := grant(r, h, sent, now)
		g.Validity = t.validity
		return g
	}
	l.holds.extend(h, now, r.TTL)
	return grant(r, h, sent, now)
}

// busyFor returns the reason why r must wait, or nil.
func (l *lock) busyFor(r driver.Request, now time.Time) *driver.Busy {
	// A ticket that settle did not grant conflicts with every request. An owner that finds
	// its own hold here was revoked.
	t := l.firstTicket(now)
	if h := l.holds.first(); h != nil && (!l.admits(r) || t != nil || l.holds.find(r.Owner) != nil) {
		return busy(l, h, now)
	}
	// A free lock has tickets only during the turn of the waiters that have none.
	if t != nil && (r.Queue || r.Fair) {
		return &driver.Busy{Owner: t.request.Owner, Kind: t.request.Kind, Left: l.turnEnds.Sub(now), Reserved: true}
	}
	return nil
}

// checkRequest returns an error if r must be refused regardless of the lock's state.
func (c *store) checkRequest(r driver.Request, now time.Time) error {
	if err := storeutil.CheckRequest(&c.profile, r); err != nil {
		return err
	}
	if !r.NotAfter.IsZero() && now.After(r.NotAfter) {
		return storeutil.Temporary("the request arrived %v after its deadline", now.Sub(r.NotAfter))
	}
	return nil
}

// acquire creates a hold on l for r.
func (c *store) acquire(l *lock, r driver.Request, now time.Time) (*hold, error) {
	last := max(l.token, r.Floor)
	if last == math.MaxInt64 {
		return nil, fmt.Errorf("%w: the token has reached the limit of %d", driver.ErrRefused, last)
	}
	l.token = last + min(int64(max(r.Block, 1)), driver.MaxBlock, math.MaxInt64-last)
	l.turnEnds = time.Time{}
	h := &hold{
		kind: r.Kind, owner: r.Owner, first: last + 1, token: l.token,
		since: now, expires: now.Add(r.TTL), client: c, queued: r.Queue,
		permits: r.Permits, capacity: r.Capacity,
	}
	l.holds.add(h)
	return h, nil
}

func grant(r driver.Request, h *hold, sent, now time.Time) driver.Grant {
	return driver.Grant{
		Hold: driver.Hold{
			Name: r.Name, Kind: h.kind, Owner: h.owner, Token: h.token,
			TTL: r.TTL, NotAfter: r.NotAfter,
		},
		First: h.first, Last: h.token,
		Validity: driver.Validity{Sent: sent, TTL: h.expires.Sub(now)},
	}
}

func busy(l *lock, h *hold, now time.Time) *driver.Busy {
	return &driver.Busy{
		Owner: h.owner, Kind: h.kind, Left: h.expires.Sub(now),
		Resting: h.tombstone, Seen: l.version,
	}
}

func (c *store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	for i, x := range hs {
		v, err := c.step(ctx, func(s *Server, now time.Time) (driver.Validity, error) {
			l := s.lookup(x.Name, now)
			h, err := l.liveHold(x.Owner)
			if err != nil {
				return driver.Validity{}, err
			}
			l.holds.extend(h, now, x.TTL)
			return driver.Validity{Sent: sent, TTL: h.expires.Sub(now)}, nil
		})
		done(i, v, err)
	}
}

// liveHold returns owner's hold, or the reason that it cannot be used.
func (l *lock) liveHold(owner string) (*hold, error) {
	switch h := l.holdOf(owner); {
	case h == nil:
		return nil, driver.ErrGone
	case h.revoked:
		return nil, driver.ErrRevoked
	default:
		return h, nil
	}
}

func (c *store) Downgrade(ctx context.Context, x driver.Hold) error {
	return c.do(ctx, func(s *Server, now time.Time) error {
		l := s.lookup(x.Name, now)
		h, err := l.liveHold(x.Owner)
		if err == nil && h.kind == driver.Write {
			h.kind = driver.Read
			s.wake(l)
			s.settle(l, now)
		}
		return err
	})
}

func (c *store) Release(ctx context.Context, x driver.Hold) (driver.Released, error) {
	return c.step(ctx, func(s *Server, now time.Time) (driver.Released, error) {
		l := s.lookup(x.Name, now)
		l.dequeue(x.Owner)
		h := l.holdOf(x.Owner)
		rel := driver.Released{Freed: h != nil, Token: l.token, Waiters: l.waiting.others(c), Unqueued: l.unqueued.others(c)}
		if h != nil {
			s.endHold(l, h, now, x.Rest)
		} else {
			s.settle(l, now) // the ticket may have held back others
		}
		return rel, nil
	})
}

// endHold removes h, or turns it into a tombstone that lasts for minHold. It wakes the
// waiters in both cases, because the lock may now be free earlier than they expect.
func (s *Server) endHold(l *lock, h *hold, now time.Time, minHold time.Duration) {
	if minHold > 0 {
		h.tombstone = true
		l.holds.setExpiry(h, now.Add(minHold))
	} else {
		l.holds.remove(h)
		l.lastUsed, l.turnEnds = now, time.Time{}
	}
	if h.queued && len(l.watchers) > 0 {
		// Tickets alone could keep the lock busy forever.
		l.turnEnds = now.Add(minHold + turnLength)
	}
	s.wake(l)
	s.settle(l, now)
}
