package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// A change is an atomic write to one lock. It collects the notifications that are
// due after the commit.
type change struct {
	lockRecord
	odb  *openDB
	q    *database.Queries
	name string
	now  int64

	dequeued bool     // a ticket has left the queue
	deleted  bool     // a hold was deleted
	dead     []string // clients whose rows were deleted
	notices  []notice
}

// A notice is a message and the client to send it to.
type notice struct {
	client  string
	message pipe.Message
}

// change runs fn in a transaction on the named lock. It may run fn twice, as
// [database.DB.WriteGrouped] describes.
func (odb *openDB) change(ctx context.Context, p database.Priority, name string, fn func(*change) error) error {
	c := new(change)
	err := odb.db.WriteGrouped(ctx, p, func(q *database.Queries) error {
		*c = change{odb: odb, name: name}
		if err := c.load(q); err != nil {
			return err
		}
		return fn(c)
	})
	if err != nil {
		return err
	}
	if c.deleted {
		odb.store.otherBoot.forget(name)
	}
	undelivered := false
	for _, n := range c.notices {
		if n.client == odb.liveness.ID {
			odb.waits.onMessage(n.message)
		} else if pipe.Send(odb.store.dir, n.client, n.message) != nil {
			undelivered = true
		}
	}
	if undelivered { // A touch needs no file descriptor.
		filewatch.Touch(odb.store.dir, filewatch.WakeFile(name))
	}
	for _, id := range c.dead {
		odb.removeIfDead(ctx, id) // for its files
	}
	return nil
}

// load reads the lock's state at the start of a transaction.
func (c *change) load(q *database.Queries) (err error) {
	c.lockRecord, err = lookup(q, c.name)
	c.q, c.now = q, c.odb.clock.Now()
	return err
}

// removeDead deletes the rows of those clients that have died, and reports whether there
// were any.
func (c *change) removeDead(clients ...string) (removed bool, err error) {
	for _, id := range clients {
		if !c.odb.isDead(id) {
			continue
		}
		n, err := c.q.ExecCount("delete_client", id)
		if err != nil {
			return false, err
		}
		if n > 0 {
			c.dead, removed = append(c.dead, id), true
		}
	}
	if !removed {
		return false, nil
	}
	c.dequeued = true // their tickets are gone too
	return true, c.load(c.q)
}

func (c *change) notify(t ticket, kind pipe.Message) {
	c.notices = append(c.notices, notice{t.client, pipe.Key(c.name, t.owner) | kind})
}

// left returns the hold's remaining time, which is not positive if the lock is free.
func (c *change) left() time.Duration { return c.odb.remaining(c.name, c.hold) }

// holdOf returns the owner's unexpired hold or share, or the zero hold.
func (c *change) holdOf(owner string) (hold, error) {
	switch {
	case c.hold.isCover():
		return c.findShare(owner)
	case c.hold.owner == owner && c.left() > 0:
		return c.hold, nil
	}
	return hold{}, nil
}

// grant creates a hold for t, replacing any expired hold.
func (c *change) grant(t ticket, ttl time.Duration) error {
	c.pace(t.block)
	token, err := c.nextToken(t.floor, t.block)
	if err != nil {
		return err
	}
	h := hold{
		owner: t.owner, kind: t.kind, state: held, token: token, client: t.client,
		boot: c.odb.clock.Boot, expires: addSaturating(c.now, ttl), ttl: int64(ttl),
	}
	if t.kind != driver.Mutex {
		err = c.addShare(h, t)
	} else if err = c.deleteHold(); err == nil {
		c.hold, err = h, c.insert("insert_hold", h)
	}
	if err != nil {
		return err
	}
	return c.saveToken(token)
}

// insert runs a statement that adds h to the holds or the shares.
func (c *change) insert(statement string, h hold, more ...any) error {
	args := []any{c.name, h.owner, h.kind, h.token, h.client, h.boot, c.now, h.expires, h.ttl}
	return c.q.Exec(statement, append(args, more...)...)
}

// deleteHold deletes the lock's hold, or its cover and all its shares.
func (c *change) deleteHold() error {
	h := c.hold
	if h.owner == "" {
		return nil
	}
	c.hold, c.sem = hold{}, semaphore{}
	c.deleted = true
	if h.isDetached() {
		return c.q.Exec("delete_client", h.client) // cascades to the hold
	}
	if h.kind == driver.Mutex && !h.isCover() {
		return c.q.Exec("delete_mutex", c.name, h.owner)
	}
	if err := c.q.Exec("delete_hold", c.name); err != nil || !h.isCover() {
		return err
	}
	return c.q.Exec("delete_lock_shares", c.name)
}
