package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// Try implements driver.Store. It always writes to the database, even to claim a lock
// that was handed off.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	if err := storeutil.CheckKind(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	if waitsForRival(r.After) {
		if err := s.checkRivals(ctx, r); err != nil {
			return driver.Grant{}, err
		}
	}
	r.Floor = max(r.Floor, s.neighbors.floor(ctx, s.dir))
	var h hold
	var ttl time.Duration
	err := s.withDB(ctx, func(odb *openDB) (err error) {
		if odb.replaces(r.After) {
			return storeutil.Erased(r)
		}
		if h, ttl, err = odb.acquire(ctx, r); err == nil {
			odb.waits.forgetTicket(r.Name, r.Owner)
			odb.notifier.ScheduleStart(r.Owner)
		}
		return err
	})
	if err != nil {
		return driver.Grant{}, err
	}
	g := driver.Grant{
		Hold: driver.Hold{
			Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: h.token,
			TTL: r.TTL, NotAfter: r.NotAfter, Proof: r.Capacity, // for manyHolders
		},
		First: h.token - blockSize(r) + 1, Last: h.token,
		Validity: driver.Validity{Sent: sent, TTL: ttl},
	}
	if err := s.confirm(ctx, r, g.Hold); err != nil {
		return driver.Grant{}, err
	}
	return g, nil
}

// acquire returns the hold and its remaining time. It retries after removing a holder
// that has died.
func (odb *openDB) acquire(ctx context.Context, r driver.Request) (h hold, ttl time.Duration, err error) {
	p := database.Routine
	if r.Handoff && !manyHolders(r.Kind, r.Capacity) { // an offer may be running out
		p = database.Urgent
	}
	for {
		var busy *driver.Busy
		err = odb.change(ctx, p, r.Name, func(c *change) (err error) {
			busy, err = c.try(r)
			if h = c.hold; err == nil && busy == nil && h.isCover() {
				_, err = c.q.Row("find_share", []any{r.Name, r.Owner}, h.columns()...)
			}
			ttl = time.Duration(h.expires - c.now)
			return err
		})
		if err != nil || busy == nil {
			return h, ttl, err
		}
		if busy.Position > 0 {
			odb.waits.keepTicket(r, busy.Seen.(*seen).at)
		}
		if !odb.removeIfDead(ctx, h.client) {
			return hold{}, 0, busy
		}
	}
}

// try makes one attempt. A Busy is not an error here, because its ticket is committed.
func (c *change) try(r driver.Request) (*driver.Busy, error) {
	if !r.NotAfter.IsZero() && time.Now().After(r.NotAfter) {
		return nil, errLate
	}
	if err := c.checkHolders(r); err != nil {
		return nil, err
	}
	own, left := c.newTicket(r), c.left()
	switch {
	case left <= 0 && !c.queued:
		return nil, c.grant(own, r.TTL)
	case left > 0 && c.hold.kind != driver.Mutex:
		return nil, driver.ErrKind
	}
	joins := r.Kind == driver.Read && c.hold.owner == readersOwner
	switch h, err := c.holdOf(r.Owner); {
	case err != nil:
		return nil, err
	case h.state == held:
		return nil, c.reacquire(h, own, r.TTL)
	case h.state == revoked && (joins || r.Kind == driver.Permit): // a ticket would replace the share at once
		r.Queue = false
		return c.busy(r, c.hold.owner, c.hold.kind, left)
	case r.Kind == driver.Permit:
		return c.tryPermits(r, own)
	case joins && !c.queued:
		return nil, c.grant(own, r.TTL)
	}
	if r.Queue {
		if err := c.enqueue(own); err != nil {
			return nil, err
		}
	}
	switch {
	case left <= 0:
		return c.tryQueued(r, own)
	case joins:
		return c.tryJoin(r, own)
	}
	return c.busy(r, c.hold.owner, c.hold.kind, left)
}

// tryQueued continues an attempt on a lock that is free but has tickets.
func (c *change) tryQueued(r driver.Request, own ticket) (*driver.Busy, error) {
	ts, err := c.front()
	if err != nil {
		return nil, err
	}
	if len(ts) == 0 {
		return nil, c.grant(own, r.TTL)
	}
	if err := mismatch(r, ts[0].kind, ts[0].capacity); err != nil {
		return nil, err
	}
	if ts[0].owner == r.Owner {
		return nil, c.grantFirst(ts, r.TTL)
	}
	if err := c.offer(ts); err != nil {
		return nil, err
	}
	if r.Kind == driver.Read && c.hasReaders() {
		return c.tryJoin(r, own)
	}
	return c.busy(r, ts[0].owner, ts[0].kind, max(c.left(), 0))
}

// tryJoin continues a reader's attempt on a lock that has readers and tickets.
func (c *change) tryJoin(r driver.Request, own ticket) (*driver.Busy, error) {
	ts, admitted, err := c.admit()
	if err != nil {
		return nil, err
	}
	if admitted {
		c.alert(ts)
	}
	switch s, err := c.findShare(r.Owner); {
	case err != nil:
		return nil, err
	case s.state == held:
		return nil, c.reacquire(s, own, r.TTL)
	case len(ts) == 0:
		return nil, c.grant(own, r.TTL)
	}
	return c.busy(r, ts[0].owner, ts[0].kind, max(c.left(), 0))
}

// reacquire extends h, the hold or offer that own's owner already has.
func (c *change) reacquire(h hold, own ticket, ttl time.Duration) error {
	if h.boot != own.boot { // an offer that this client could not renew
		return c.grant(own, ttl)
	}
	if time.Duration(h.expires-c.now) > ttl && c.odb.waits.hasTicket(c.name, own.owner) {
		return c.shortenOffer(own, ttl)
	}
	if c.hold.isCover() {
		_, err := c.extendShare(h, ttl)
		return err
	}
	expires := addSaturating(c.now, ttl)
	c.hold.expires = max(c.hold.expires, expires)
	return c.q.Exec("renew_hold", c.name, own.owner, own.boot, c.now, expires, int64(ttl))
}

// shortenOffer replaces an offer that would outlast the TTL. Nobody has counted on it yet.
func (c *change) shortenOffer(own ticket, ttl time.Duration) error {
	if c.hold.isCover() {
		if _, err := c.deleteShare(own.owner); err != nil {
			return err
		}
	}
	if err := c.grant(own, ttl); err != nil {
		return err
	}
	ts, err := c.front()
	c.alert(ts)
	return err
}

// busy describes one of the lock's shares, or else the given owner.
func (c *change) busy(r driver.Request, owner string, kind driver.Kind, left time.Duration) (b *driver.Busy, err error) {
	b = &driver.Busy{Owner: owner, Kind: kind, Left: left, Resting: c.hold.state == tombstone, Reserved: c.left() <= 0, Seen: &seen{
		odb: c.odb, at: c.now, owner: c.hold.owner, holder: c.hold.client,
		messages: c.odb.waits.messageCounts(pipe.Key(c.name, r.Owner)),
	}}
	if c.hold.isCover() && (owner == c.hold.owner || c.left() > 0) {
		if err := c.describeShare(b); err != nil {
			return nil, err
		}
	}
	switch {
	case r.Queue && c.queued:
		b.Position, err = ticketPosition(c.q, c.odb.liveness.ID, c.name, r.Owner)
	case r.Queue:
		b.Position = 1
	}
	storeutil.HideShortRest(r, b)
	return b, err
}

// describeShare makes b describe the share whose expiry would help a waiter: the first of a
// semaphore, and otherwise the last.
func (c *change) describeShare(b *driver.Busy) error {
	if b.Kind = c.mode(); b.Kind == driver.Permit {
		if s, err := firstShare(c.q, c.name, c.odb.clock.Boot); err != nil || s.owner != "" {
			b.Owner, b.Left = s.owner, max(time.Duration(s.expires-c.now), 0)
			return err
		}
	}
	_, err := c.q.Row("last_share", []any{c.name}, &b.Owner)
	return err
}
