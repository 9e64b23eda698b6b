package sqlitestore

import (
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// A hold of permits is a share, and the tickets that fit get offers like readers. Unlike a
// writer, a waiter may proceed when any one holder expires or dies. See
// schema_permits.sql.

// semaphore is a row of the semaphores table. It is zero unless the lock's cover stands for
// permits.
type semaphore struct {
	capacity int
	used     int // includes expired shares until they are deleted
}

func (s semaphore) exists() bool { return s.capacity > 0 }

func (s semaphore) fits(t ticket) bool {
	return s.exists() && t.capacity == s.capacity && s.used+t.permits <= s.capacity
}

// mismatch returns an error if r cannot wait for a hold or ticket of the given kind and
// capacity.
func mismatch(r driver.Request, kind driver.Kind, capacity int) error {
	switch {
	case (r.Kind == driver.Permit) != (kind == driver.Permit):
		return &driver.KindError{InUse: kind, Wanted: r.Kind}
	case r.Kind == driver.Permit && r.Capacity != capacity:
		return &driver.LimitError{InUse: capacity, Wanted: r.Capacity}
	}
	return nil
}

// checkHolders returns the mismatch between r and the lock's live holders.
func (c *change) checkHolders(r driver.Request) error {
	for {
		conflict := mismatch(r, c.mode(), c.sem.capacity)
		if conflict == nil || c.left() <= 0 {
			return nil
		}
		switch removed, err := c.removeDead(c.hold.client); {
		case err != nil:
			return err
		case !removed:
			return conflict
		}
	}
}

// tryPermits continues the attempt of an owner that has no permits yet.
func (c *change) tryPermits(r driver.Request, own ticket) (*driver.Busy, error) {
	if r.Queue && c.queued {
		if err := c.enqueue(own); err != nil {
			return nil, err
		}
	}
	if err := c.expirePermits(); err != nil {
		return nil, err
	}
	for {
		ts, granted, err := c.takePermits(r, own)
		if err != nil || granted {
			return nil, err
		}
		// Looking for dead holders opens a file for each, so a long queue leaves it to its front.
		if r.Queue && len(ts) > 0 && !slices.ContainsFunc(ts, func(t ticket) bool { return t.owner == r.Owner }) {
			break
		}
		holders, err := c.q.Strings("list_permit_clients", c.name)
		if err != nil {
			return nil, err
		}
		if removed, err := c.removeDead(holders...); err != nil {
			return nil, err
		} else if !removed {
			break
		}
	}
	if r.Queue && !c.queued {
		if err := c.enqueue(own); err != nil {
			return nil, err
		}
	}
	return c.busy(r, c.hold.owner, driver.Permit, max(c.left(), 0))
}

// takePermits serves the tickets that fit, and then r if none is left. It returns the front
// of the queue.
func (c *change) takePermits(r driver.Request, own ticket) (ts []ticket, granted bool, err error) {
	if c.left() <= 0 {
		if ts, err = c.front(); err == nil && len(ts) > 0 {
			err = mismatch(r, ts[0].kind, ts[0].capacity)
		}
		if err != nil {
			return nil, false, err
		}
	}
	if ts, _, err = c.admit(); err != nil {
		return nil, false, err
	}
	if c.dequeued {
		c.alert(ts)
		switch offer, err := c.findShare(r.Owner); {
		case err != nil:
			return nil, false, err
		case offer.state == held:
			return ts, true, c.reacquire(offer, own, r.TTL)
		}
	}
	if len(ts) > 0 || !c.canShare(own) {
		return ts, false, nil
	}
	return nil, true, c.grant(own, r.TTL)
}

// firstShare returns the owner and expiry of the share that expires first. The owner is
// empty if all shares are from another boot.
func firstShare(q *database.Queries, name, boot string) (s hold, err error) {
	_, err = q.Row("first_share", []any{name, boot}, &s.owner, &s.expires)
	return s, err
}

// expirePermits deletes the expired shares.
func (c *change) expirePermits() error {
	s, err := firstShare(c.q, c.name, c.odb.clock.Boot)
	if err != nil || s.owner == "" || s.expires > c.now {
		return err
	}
	return c.pruneShares()
}
