package sqlitestore

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	p := database.Urgent
	capacity, _ := h.Proof.(int)
	if h.Token == 0 || manyHolders(h.Kind, capacity) { // no token usually means a waiter that gives up
		p = database.Routine
	}
	var r driver.Released
	err := s.withDB(ctx, func(odb *openDB) error {
		odb.notifier.CancelStart(h.Owner)
		odb.waits.forgetTicket(h.Name, h.Owner)
		return odb.change(ctx, p, h.Name, func(c *change) (err error) {
			r, err = c.release(h)
			return err
		})
	})
	if err != nil {
		return driver.Released{}, err
	}
	if !r.Freed && h.Token != 0 {
		other, err := s.neighbors.storeOf(ctx, s.dir, h.Name, h.Owner)
		if other != nil {
			return other.Release(ctx, h)
		}
		return r, err
	}
	return r, nil
}

func (c *change) release(h driver.Hold) (r driver.Released, err error) {
	r.Token = c.hold.token
	if r.Token == 0 && h.Token == c.floor { // nothing has been granted since
		r.Token = h.Token
	}
	if c.queued {
		if err := c.dequeue(ticket{client: c.odb.liveness.ID, owner: h.Owner}); err != nil {
			return r, err
		}
	}
	own, err := c.holdOf(h.Owner)
	if err != nil {
		return r, err
	}
	r.Freed = own.state == held || own.state == revoked
	freed := r.Freed
	switch {
	case c.hold.isCover():
		freed, err = c.deleteShare(h.Owner)
	case freed:
		err = c.free(h.Rest)
	}
	if err != nil {
		return r, err
	}
	r.Waiters, err = c.passOn(freed)
	return r, err
}

// free deletes the hold, or turns it into a tombstone that lasts for minHold.
func (c *change) free(minHold time.Duration) error {
	if minHold <= 0 {
		return c.deleteHold()
	}
	if err := c.wakeTickets(func(position int) bool { return storeutil.WorthWaking(position, minHold) }); err != nil {
		return err
	}
	h := &c.hold
	h.state, h.client, h.expires, h.ttl = tombstone, "", addSaturating(c.now, minHold), int64(minHold)
	return c.q.Exec("set_tombstone", c.name, h.owner, h.expires, h.ttl)
}

// passOn serves the waiters after the lock's last hold has ended (freed), or after a
// ticket or one of several shares has left. It returns driver.Released.Waiters.
func (c *change) passOn(freed bool) (waiters int, err error) {
	ts, err := c.front()
	switch {
	case err != nil, len(ts) == 0:
	case ts[0].kind == driver.Read && c.hasReaders():
		err = c.offer(ts)
	case ts[0].kind == driver.Permit && c.canShare(ts[0]):
		err = c.offer(ts)
	case !freed, c.hold.state == tombstone:
		c.alert(ts)
	default:
		err = c.offer(ts)
	}
	if len(ts) == frontSize {
		return -1, err
	}
	var clients []string
	for _, t := range ts {
		if t.client != c.odb.liveness.ID && !slices.Contains(clients, t.client) {
			clients = append(clients, t.client)
		}
	}
	return len(clients), err
}
