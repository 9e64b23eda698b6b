package sqlitestore

import (
	"context"
	"database/sql"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Inspect implements driver.Inspector. It first removes dead clients, so that they
// appear neither as holders nor as waiters.
//
// If the state directory does not exist, Inspect returns no holds and does not create
// it. The directory would belong to the inspecting user, often root, and its intended
// user could not use it.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if !s.isClosed() && s.dir.missing() {
		return nil, nil
	}
	var all []driver.Holding
	err := s.withSession(ctx, func(sess *session) error {
		sess.removeDeadClients(ctx)
		return sess.db.read(ctx, func(q *queries) error {
			all = nil // discard rows from an earlier attempt
			return q.each("inspect", []any{name}, func(row *sql.Rows) error {
				h, live, err := sess.scanHolding(row)
				if live {
					all = append(all, h)
				}
				return err
			})
		})
	})
	return all, err
}

// scanHolding scans a row of inspect.sql and reports whether the hold is unexpired.
func (sess *session) scanHolding(row *sql.Rows) (x driver.Holding, live bool, err error) {
	var h hold
	var since, started int64
	c := &x.Client
	dest := append([]any{&x.Name, &since}, h.columns()...)
	dest = append(dest, &c.ID, &c.Host, &c.PID, &c.Program, &c.Label, &started, &x.Waiters)
	if err := row.Scan(dest...); err != nil {
		return x, false, err
	}
	x.Kind, x.Owner, x.Token = h.kind, h.owner, h.token
	x.Left = sess.remaining(x.Name, h)
	x.Resting, x.Revoked = h.state == tombstone, h.state == revoked
	if h.boot == sess.clock.boot {
		x.Since = time.Now().Add(time.Duration(since - sess.clock.now()))
	}
	if started != 0 {
		c.Started = time.UnixMilli(started)
	}
	return x, x.Left > 0, nil
}
