package sqlitestore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Inspect implements driver.Inspector. Dead clients appear neither as holders nor as
// waiters. It does not wait for writers, and it does not create a missing store.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	c, err := newClock()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrRefused, err)
	}
	in := inspection{store: s, clock: c, dead: map[string]bool{"": false}} // a tombstone has no client
	var all []driver.Holding
	err = s.view(ctx, func(q *queries) error {
		all = nil // discard rows from an earlier attempt
		return q.each("inspect", []any{name}, func(row *sql.Rows) error {
			h, live, err := in.scanHolding(row)
			if live {
				all = append(all, h)
			}
			return err
		})
	})
	if errors.Is(err, errNoStore) {
		return nil, nil
	}
	return all, err
}

// errNoStore means that the directory or its database does not exist yet.
var errNoStore = errors.New("the store does not exist")

// view runs fn, which must not write, on a connection of its own. A session would have
// to wait for a stopped writer. It would also create files for the inspecting user,
// often root, which the store's intended user could not open.
func (s *Store) view(ctx context.Context, fn func(*queries) error) error {
	if s.isClosed() {
		return driver.ErrClosed
	}
	err := s.dir.check()
	if err == nil {
		_, err = os.Lstat(s.dir.databasePath())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return errNoStore
	}
	if err != nil {
		return wrapFileError(err)
	}
	if sess := s.current.Load(); sess != nil && sess.db.replaced() {
		s.discardSession(ctx, sess) // a new connection would share its outdated index
	}
	db, err := openDatabase(ctx, s.dir, s.done)
	if err != nil {
		return err
	}
	defer db.close(ctx)
	return db.retry(ctx, s.done, urgent, func() error { return fn(&db.q) })
}

// inspection is the state of one call to Inspect.
type inspection struct {
	store *Store
	clock clock
	dead  map[string]bool // by client ID
}

func (in inspection) isDead(id string) bool {
	dead, known := in.dead[id]
	if !known {
		dead = in.store.dir.isDead(id)
		in.dead[id] = dead
	}
	return dead
}

// scanHolding scans a row of inspect.sql and reports whether the hold is still in force.
func (in inspection) scanHolding(row *sql.Rows) (x driver.Holding, live bool, err error) {
	var h hold
	var since, started int64
	var waiters string
	c := &x.Client
	dest := append([]any{&x.Name, &since}, h.columns()...)
	dest = append(dest, &c.ID, &c.Host, &c.PID, &c.Program, &c.Label, &started, &waiters)
	if err := row.Scan(dest...); err != nil || in.isDead(h.client) {
		return x, false, err
	}
	for id := range strings.SplitSeq(waiters, ",") {
		if id != "" && !in.isDead(id) {
			x.Waiters++
		}
	}
	x.Kind, x.Owner, x.Token = h.kind, h.owner, h.token
	x.Left = in.store.remaining(in.clock, x.Name, h)
	x.Resting, x.Revoked = h.state == tombstone, h.state == revoked
	if h.boot == in.clock.boot {
		x.Since = time.Now().Add(time.Duration(since - in.clock.now()))
	}
	if started != 0 {
		c.Started = time.UnixMilli(started)
	}
	return x, x.Left > 0, nil
}
