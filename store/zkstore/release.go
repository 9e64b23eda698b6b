package zkstore

import (
	"context"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// Release implements [driver.Store].
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	s = s.storeOf(h.Name, h.Owner)
	return call(ctx, s, func(c *conn) (driver.Released, error) {
		reply := driver.Released{Waiters: -1}
		e := s.find(h.Name, h.Owner)
		if e == nil {
			return reply, nil
		}
		err := s.withSem(c.Context(), e, func() error {
			s.mu.Lock()
			held := e.granted && !e.expiredLocked()
			s.mu.Unlock()
			if e.restUntil = (time.Time{}); held {
				e.restUntil = time.Now().Add(h.Rest)
			}
			found, err := s.deleteEntry(c, e)
			reply.Freed = held && found
			return err
		})
		return reply, ignore(err, driver.ErrGone)
	})
}

// deleteEntry deletes an entry's nodes, and reports whether there were any. The caller holds
// the entry's sem.
func (s *Store) deleteEntry(c *conn, e *entry) (found bool, err error) {
	s.mu.Lock()
	e.released = true
	s.mu.Unlock()
	if e.permits > 0 {
		found, err = c.deleteSemaphoreNodes(e)
	} else {
		found, err = s.leaveQueue(c, e)
	}
	if err != nil {
		return false, err
	}
	if found {
		s.parents.put(e.dir, e.parent)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(e)
	return found, nil
}

// leaveQueue deletes an entry's ticket, and leaves a marker only if its minimum hold has
// not passed. It reports whether there was a ticket.
func (s *Store) leaveQueue(c *conn, e *entry) (found bool, err error) {
	if !e.unsure && e.ticket.node != "" {
		err = s.deleteTicket(c, e, e.ticket)
		found, e.unsure = err == nil, err != nil
	}
	// Look up the nodes if a reply was lost, or if someone else has deleted one.
	for e.unsure && ignore(err, zk.ErrNoNode) == nil {
		var q queue
		if q, err = c.readQueue(e.dir); err != nil {
			break
		}
		i := slices.IndexFunc(q.tickets, func(t ticket) bool { return t.owner == e.owner })
		if e.unsure = i >= 0; e.unsure {
			e.marked = e.marked && slices.Contains(q.markers, e.owner)
			err = s.deleteTicket(c, e, q.tickets[i])
			found = found || err == nil && sequence(q.tickets[i].node) == sequence(e.ticket.node) // a downgrade keeps the number
		}
	}
	return found, err
}

func (s *Store) deleteTicket(c *conn, e *entry, t ticket) error {
	ops := deletionOf(e.dir, t)
	if rest := time.Until(e.restUntil); rest > 0 {
		op, err := s.markerWrite(c, e, rest)
		if err != nil {
			return err
		}
		ops = append(ops, op)
		e.parent.quiet = false
	} else if e.marked {
		ops = append(ops, &zk.DeleteRequest{Path: markerPath(e.dir, e.owner), Version: -1})
	}
	_, err := c.Write(e.dir, ops...)
	return err
}
