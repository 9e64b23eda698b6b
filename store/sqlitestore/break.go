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
	var h hold
	var waiting []string
	err := sess.db.write(ctx, func(q *queries) error {
		n, err := q.lookup(name)
		if err != nil {
			return err
		}
		h = n.hold
		if h.owner != owner || h.token != token || sess.remaining(name, h) <= 0 {
			return driver.ErrGone
		}
		waiting, err = sess.revoke(q, name, h, now)
		return err
	})
	if err != nil {
		return err
	}
	if len(waiting) > 0 {
		sess.store.dir.touch(wakeFile(name))
	}
	if h.client != "" {
		sess.store.dir.touch(livenessFile(h.client))
	}
	return nil
}

// revoke marks h as revoked and records a notification for its holder. A tombstone has
// no holder and is left unchanged. If now is set, revoke deletes the hold or tombstone
// and returns the waiting clients.
func (sess *session) revoke(q *queries, name string, h hold, now bool) ([]string, error) {
	if h.state == held {
		if err := q.exec("revoke_hold", name, h.owner); err != nil {
			return nil, err
		}
	}
	if h.client != "" {
		if err := q.exec("insert_revocation", h.client, name, h.owner); err != nil {
			return nil, err
		}
	}
	if !now {
		return nil, nil
	}
	if err := q.exec("delete_hold", name); err != nil {
		return nil, err
	}
	return sess.waiters(q, name, true)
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
