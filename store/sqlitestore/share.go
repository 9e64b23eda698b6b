package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// Read, write and permit holds are shares. The lock's row in the holds table is then their
// cover, which is all that a request for a mutex looks at, also in v0.10.0. See schema_shares.sql.

// The owners of covers.
const (
	readersOwner = "readers"
	writerOwner  = "writer" // also covers permits
)

func (h hold) isCover() bool { return h.owner == readersOwner || h.owner == writerOwner }

// mode returns the way in which the lock is held. A cover's own kind is always Mutex.
func (n *lockRecord) mode() driver.Kind {
	switch {
	case n.sem.exists():
		return driver.Permit
	case n.hold.owner == readersOwner:
		return driver.Read
	case n.hold.owner == writerOwner:
		return driver.Write
	}
	return n.hold.kind
}

func coverOwner(k driver.Kind) string {
	if k == driver.Read {
		return readersOwner
	}
	return writerOwner
}

// manyHolders reports whether many processes may claim or release a lock at once. Their calls
// must not be urgent, because their polling would starve the one that is writing.
func manyHolders(kind driver.Kind, capacity int) bool {
	return kind == driver.Read || kind == driver.Permit && capacity > 32
}

// hasReaders reports whether the lock is held for reading.
func (c *change) hasReaders() bool { return c.hold.owner == readersOwner && c.left() > 0 }

// canShare reports whether t is for reading or for permits, and conflicts with no hold.
func (c *change) canShare(t ticket) bool {
	switch t.kind {
	case driver.Read:
		return c.hold.owner == readersOwner || c.left() <= 0
	case driver.Permit:
		return c.sem.fits(t) || c.left() <= 0
	}
	return false
}

// findShare returns the owner's unexpired share, or the zero hold. A share from another
// boot lasts as long as its cover.
func (c *change) findShare(owner string) (s hold, err error) {
	if !c.hold.isCover() || c.left() <= 0 {
		return hold{}, nil
	}
	_, err = c.q.Row("find_share", []any{c.name, owner}, s.columns()...)
	if s.boot == c.odb.clock.Boot && s.expires <= c.now {
		return hold{}, err
	}
	return s, err
}

// addShare stores s, the new share of t. Unless it joins other shares, it replaces the
// lock's hold.
func (c *change) addShare(s hold, t ticket) error {
	if s.kind == driver.Write || s.kind != c.mode() || c.left() <= 0 {
		if err := c.deleteHold(); err != nil {
			return err
		}
		// v0.1.0 deletes a cover without its shares, which must not count as holders again.
		if err := c.q.Exec("delete_lock_shares", c.name); err != nil {
			return err
		}
		c.hold = s
		c.hold.owner, c.hold.kind = coverOwner(s.kind), driver.Mutex
		if err := c.insert("insert_hold", c.hold); err != nil {
			return err
		}
		c.sem = semaphore{capacity: t.capacity, used: t.permits}
		return c.saveShare(s, t)
	}
	if err := c.saveShare(s, t); err != nil {
		return err
	}
	if err := c.extendCover(s); err != nil {
		return err
	}
	return c.pruneShares()
}

func (c *change) saveShare(s hold, t ticket) error {
	if s.kind == driver.Permit {
		if err := c.q.Exec("add_permits", c.name, s.owner, t.permits, t.capacity); err != nil {
			return err
		}
	}
	return c.insert("save_share", s, t.permits)
}

func (c *change) updateShare(s hold) error {
	return c.q.Exec("update_share", c.name, s.owner, s.kind, s.state, s.expires, s.ttl)
}

// extendShare makes s last for at least ttl, and returns the result.
func (c *change) extendShare(s hold, ttl time.Duration) (hold, error) {
	expires := addSaturating(c.now, ttl)
	if expires <= s.expires {
		return s, nil
	}
	s.expires, s.ttl = expires, int64(ttl)
	if err := c.updateShare(s); err != nil {
		return s, err
	}
	return s, c.extendCover(s)
}

// extendCover makes the cover include s, which belongs to this boot. It leaves c.hold
// outdated.
func (c *change) extendCover(s hold) error {
	expires := c.hold.expires
	if c.hold.boot != s.boot {
		expires = addSaturating(c.now, time.Duration(c.hold.ttl))
	}
	expires = max(expires, s.expires)
	return c.q.Exec("update_cover", c.name, coverOwner(s.kind), max(c.hold.token, s.token), s.boot, expires, expires-c.now)
}

// pruneShares deletes the expired shares, and reads the cover that the triggers have left.
func (c *change) pruneShares() error {
	if err := c.q.Exec("delete_expired_shares", c.name, c.odb.clock.Boot, c.now); err != nil {
		return err
	}
	n, err := lookup(c.q, c.name)
	c.hold, c.sem = n.hold, n.sem
	return err
}

// deleteShare deletes the owner's share of the cover, if any, and reports whether that freed the lock.
func (c *change) deleteShare(owner string) (freed bool, err error) {
	if err := c.q.Exec("delete_share", c.name, owner); err != nil {
		return false, err
	}
	if err := c.pruneShares(); err != nil {
		return false, err
	}
	if freed = !c.hold.isCover(); freed {
		c.deleted = true
	}
	return freed, nil
}

// ownShare returns the share that this client holds for owner, or ErrGone or ErrRevoked in
// lost.
func (c *change) ownShare(owner string) (s hold, lost, err error) {
	switch s, err = c.findShare(owner); {
	case s.state == revoked:
		lost = driver.ErrRevoked
	case s.boot != c.odb.clock.Boot:
		lost = driver.ErrGone
	}
	return s, lost, err
}

// renewShare is like renewOne.
func (odb *openDB) renewShare(q *database.Queries, h driver.Hold) (renewResult, error) {
	c := &change{odb: odb, name: h.Name}
	if err := c.load(q); err != nil {
		return renewResult{}, err
	}
	s, lost, err := c.ownShare(h.Owner)
	if err != nil || lost != nil {
		return renewResult{err: lost}, err
	}
	s, err = c.extendShare(s, h.TTL)
	return renewResult{ttl: time.Duration(s.expires - c.now)}, err
}

// Downgrade implements driver.Downgrader.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	return s.withDB(ctx, func(odb *openDB) error {
		return odb.change(ctx, database.Urgent, h.Name, func(c *change) error { return c.downgrade(h.Owner) })
	})
}

func (c *change) downgrade(owner string) error {
	s, lost, err := c.ownShare(owner)
	switch {
	case err != nil:
		return err
	case lost != nil, s.kind == driver.Read:
		return lost
	case s.kind != driver.Write:
		return driver.ErrGone
	}
	s.kind = driver.Read
	if err := c.updateShare(s); err != nil {
		return err
	}
	if err := c.extendCover(s); err != nil {
		return err
	}
	c.hold.owner = readersOwner
	ts, _, err := c.admit()
	c.alert(ts)
	return err
}
