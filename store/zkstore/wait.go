package zkstore

import (
	"context"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/stack"
)

// pollInterval applies if a node cannot be watched.
const pollInterval = time.Second

// An obstacle is the node that a waiter waits for: the last conflicting ticket before its
// own, or a marker.
type obstacle struct {
	path  string
	until time.Time // the end of a marker
}

// Wait implements [driver.Store].
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	s = s.storeOf(r.Name, r.Owner)
	defer s.keepTicket(r)()
	s.mu.Lock()
	c := s.conn
	s.mu.Unlock()
	if o, ok := b.Seen.(obstacle); ok && c != nil {
		var elapsed <-chan time.Time
		if !o.until.IsZero() {
			elapsed = time.After(time.Until(o.until))
		}
		select {
		case <-s.watch(c, o.path):
		case <-elapsed:
		case <-c.ctx.Done():
		case <-ctx.Done():
		}
	} else {
		backoff.Sleep(ctx, pollInterval)
	}
	if s.ctx.Err() != nil {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// keepTicket keeps the owner's ticket from expiring until one TTL after stop is called.
func (s *Store) keepTicket(r driver.Request) (stop func()) {
	e := s.find(r.Name, r.Owner)
	s.mu.Lock()
	defer s.mu.Unlock()
	if e == nil || e.granted || e.endedLocked() {
		return func() {}
	}
	e.waiting++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		e.waiting--
		e.prolongLocked(r.TTL)
		e.scheduleLocked()
	}
}

// watch returns a channel that is closed when a node changes or does not exist. The
// library cannot remove a watch, so all waits for a node share one, which ends with it.
func (s *Store) watch(c *conn, path string) <-chan struct{} {
	c.mu.Lock()
	changed, ok := c.watches[path]
	if !ok {
		changed = make(chan struct{})
		c.watches[path] = changed
	}
	c.mu.Unlock()
	if !ok {
		s.spawn(func() {
			stack.Grow()
			// Unlike ExistsW, GetW leaves no watch on a missing node.
			if _, _, _, err := c.GetW(path); err != nil {
				if err != zk.ErrNoNode {
					backoff.Sleep(c.ctx, pollInterval)
				}
				c.fireWatch(path)
			}
		})
	}
	return changed
}

func (c *conn) fireWatch(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if changed, ok := c.watches[path]; ok {
		close(changed)
		delete(c.watches, path)
	}
}
