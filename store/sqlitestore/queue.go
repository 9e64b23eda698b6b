package sqlitestore

import (
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// A free lock goes to the first ticket as an offer: an ordinary hold with a short TTL, which
// the owner claims with its next Try. No offer outlasts its ticket, so stopped waiters delay
// the others by at most one ticket life. The next ticket is told to watch the new holder, and
// the others sleep. All readers at the front of the queue get their offers together, as do all
// tickets there whose permits fit.

const (
	// frontSize is the number of tickets that list_tickets.sql returns.
	frontSize = 8
	// ticketPrefix precedes the owner in a ticket's row of the waiters table.
	ticketPrefix = "~"
)

// ticket is a row of the tickets table.
type ticket struct {
	owner, client string
	kind          driver.Kind
	floor, block  int64
	boot          string
	expires       int64

	permits, capacity int // for Kind Permit only
}

func (c *change) newTicket(r driver.Request) ticket {
	t := ticket{
		owner: r.Owner, client: c.odb.liveness.ID, kind: r.Kind, floor: r.Floor, block: blockSize(r),
		boot: c.odb.clock.Boot, expires: c.now + int64(c.odb.store.timing.ticketLife(r.TTL)),
	}
	if r.Kind == driver.Permit {
		t.permits, t.capacity = r.Permits, r.Capacity
	}
	return t
}

// enqueue appends t to the queue, or refreshes it.
func (c *change) enqueue(t ticket) error {
	c.odb.waits.openPipe() // before others can see the ticket
	err := c.q.Exec("save_ticket", t.client, c.name, t.owner, t.kind, t.floor, t.block, t.boot, t.expires, c.now, t.permits, t.capacity)
	if err != nil {
		return err
	}
	return c.q.Exec("insert_waiter", c.name, ticketPrefix+t.owner, t.client)
}

func (c *change) dequeue(t ticket) error {
	c.dequeued = true
	return c.q.Exec("delete_ticket", t.client, c.name, t.owner)
}

// ticketPosition returns the position of a ticket, or 0 if there is no such ticket.
func ticketPosition(q *database.Queries, client, name, owner string) (n int, err error) {
	_, err = q.Row("ticket_position", []any{client, name, owner}, &n)
	return n, err
}

// ticketLeft returns the time until t expires. Instants from another boot cannot be
// compared, so such a ticket lasts until its client dies or misses an offer.
func (c *change) ticketLeft(t ticket) time.Duration { return t.left(c.odb, c.now) }

func (t ticket) left(odb *openDB, now int64) time.Duration {
	if t.boot != odb.clock.Boot {
		return odb.store.timing.ticket
	}
	return time.Duration(t.expires - now)
}

// columns returns the destinations for scanning a row of list_tickets.sql.
func (t *ticket) columns() []any {
	return []any{&t.owner, &t.client, &t.kind, &t.floor, &t.block, &t.boot, &t.expires, &t.permits, &t.capacity}
}

// front returns the first tickets. It deletes expired tickets and those of dead clients
// until the tickets of the first two clients, which may be notified, are live.
func (c *change) front() ([]ticket, error) {
	for c.queued {
		ts := make([]ticket, 0, frontSize)
		err := c.q.Each("list_tickets", []any{c.name}, func(row *sql.Rows) error {
			ts = append(ts, ticket{})
			return row.Scan(ts[len(ts)-1].columns()...)
		})
		if err != nil {
			return nil, err
		}
		if pruned, err := c.prune(ts); err != nil || !pruned {
			return ts, err
		}
	}
	return nil, nil
}

func (c *change) prune(ts []ticket) (pruned bool, err error) {
	live := ""
	for _, t := range ts {
		switch {
		case c.ticketLeft(t) <= 0, t.client != live && c.odb.isDead(t.client):
			if err := c.dequeue(t); err != nil {
				return false, err
			}
			pruned = true
		case live == "":
			live = t.client
		case live != t.client:
			return pruned, nil
		}
	}
	return pruned, nil
}

// offer hands the lock to the first of ts, which must not conflict with a hold.
func (c *change) offer(ts []ticket) error {
	if c.canShare(ts[0]) {
		rest, _, err := c.admit()
		c.alert(rest)
		return err
	}
	c.notify(ts[0], pipe.Retry)
	return offerError(c.grantFirst(ts, min(c.odb.store.timing.claim, c.ticketLeft(ts[0]))))
}

func offerError(err error) error {
	if errors.Is(err, driver.ErrCorrupt) {
		return nil // no token is left, which the owner's own Try reports
	}
	return err
}

func (c *change) grantFirst(ts []ticket, ttl time.Duration) error {
	if err := c.dequeue(ts[0]); err != nil {
		return err
	}
	rest, err := ts[1:], c.grant(ts[0], ttl)
	if err == nil && ts[0].kind == driver.Read {
		rest, _, err = c.admit()
	}
	c.alert(rest)
	return err
}

// admit makes offers to the tickets at the front of the queue that can share the lock. It
// returns the new front, and whether there was such a ticket.
func (c *change) admit() (ts []ticket, admitted bool, err error) {
	var ttl time.Duration
	for {
		if ts, err = c.front(); err != nil || len(ts) == 0 || !c.canShare(ts[0]) {
			return ts, admitted, err
		}
		if !admitted {
			if ttl, err = c.groupClaim(ts[0]); err != nil {
				return nil, false, err
			}
			admitted = true
		}
		for _, t := range ts {
			if !c.canShare(t) || c.ticketLeft(t) <= 0 {
				break
			}
			c.notify(t, pipe.Retry)
			if err := c.dequeue(t); err != nil {
				return nil, false, err
			}
			if err := offerError(c.grant(t, min(ttl, c.ticketLeft(t)))); err != nil {
				return nil, false, err
			}
		}
	}
}

// groupClaim returns how long the offers to first and the tickets admitted with it last. They
// claim one at a time, while the jobs of the earlier ones already load the machine.
func (c *change) groupClaim(first ticket) (_ time.Duration, err error) {
	n := 1
	if first.kind == driver.Read {
		_, err = c.q.Row("count_front_readers", []any{c.name}, &n)
	} else if room := (first.capacity - c.sem.used) / max(first.permits, 1); room > 1 { // an estimate
		_, err = c.q.Row("count_tickets", []any{c.name, room}, &n)
	}
	claim := c.odb.store.timing.claim
	return claim + time.Duration(n-1)*claim/20, err
}

// alert tells the first of ts to watch the hold. A ticket of the holder's own client
// would die with the holder, so the first ticket of another client is told too. So
// is the first reader that waits only for tickets, because their clients may die.
// On a semaphore, the death of the first ticket's client may let the next client proceed.
func (c *change) alert(ts []ticket) {
	blocker := c.hold.client
	if c.sem.exists() && len(ts) > 0 {
		blocker = ts[0].client
	}
	if c.hold.owner == readersOwner {
		if i := slices.IndexFunc(ts, func(t ticket) bool { return t.kind == driver.Read }); i > 0 {
			c.notify(ts[i], pipe.Watch)
		}
	}
	for i, t := range ts {
		if t.client != blocker {
			c.notify(t, pipe.Watch)
			return
		}
		if i == 0 {
			c.notify(t, pipe.Watch)
		}
	}
}

// wakeTickets has tickets call Try, from the front as far as they are chosen.
func (c *change) wakeTickets(chosen func(position int) bool) error {
	position := 0
	if !c.queued || !chosen(1) {
		return nil
	}
	return c.q.Each("list_ticket_owners", []any{c.name}, func(row *sql.Rows) error {
		var t ticket
		err := row.Scan(&t.owner, &t.client)
		if position++; chosen(position) {
			c.notify(t, pipe.Retry)
		}
		return err
	})
}
