package sqlitestore

import (
	"context"
	"database/sql"

	"github.com/holdfast-go/holdfast/driver"
)

// Break implements driver.Breaker.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	return s.withSession(ctx, func(sess *session) error {
		return sess.breakHold(ctx, name, owner, token, now)
	})
}

func (sess *session) breakHold(ctx context.Context, name, owner string, token int64, now bool) error {
	var holder string
	err := sess.change(ctx, urgent, name, func(c *change) error {
		if c.hold.owner != owner || c.hold.token != token || c.left() <= 0 {
			return driver.ErrGone
		}
		holder = c.hold.client
		return c.revoke(now)
	})
	if err == nil && holder != "" {
		sess.store.dir.touch(livenessFile(holder))
	}
	return err
}

// revoke marks the hold as revoked and records a notification for its holder. A tombstone
// has no holder and is left unchanged. If now is set, revoke also frees the lock.
func (c *change) revoke(now bool) error {
	h := c.hold
	if h.state == held {
		if err := c.q.exec("revoke_hold", c.name, h.owner); err != nil {
			return err
		}
	}
	if h.client != "" {
		if err := c.q.exec("insert_revocation", h.client, c.name, h.owner); err != nil {
			return err
		}
	}
	if !now {
		return nil
	}
	if err := c.deleteHold(); err != nil {
		return err
	}
	_, _, err := c.passOn(true)
	return err
}

// notifyRevoked reports this client's revoked holds to the engine. Break triggers it
// by touching the client's liveness file.
func (sess *session) notifyRevoked() {
	ctx, cancel := context.WithTimeout(context.Background(), busyTimeout)
	defer cancel()
	var events []driver.Event
	err := sess.db.write(ctx, func(q *queries) error {
		return q.each("pop_revocations", []any{sess.liveness.id}, func(row *sql.Rows) error {
			e := driver.Event{Kind: driver.Revoked}
			err := row.Scan(&e.Name, &e.Owner)
			events = append(events, e)
			return err
		})
	})
	if err != nil {
		return
	}
	for _, e := range events {
		sess.store.notify(e)
	}
}
