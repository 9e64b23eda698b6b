package sqlitestore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Inspect implements driver.Store. Dead clients appear neither as holders nor as
// waiters. It does not wait for writers, and it does not create a missing store. A default
// directory includes the holds of the user's other one.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	all, err := s.holdings(ctx, name)
	if err != nil {
		return nil, err
	}
	others, err := s.neighbors.holdings(ctx, s.dir, name)
	if err != nil || len(others) == 0 {
		return all, err
	}
	all = append(all, others...)
	slices.SortFunc(all, func(a, b driver.Holding) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Token, b.Token))
	})
	return all, nil
}

// holdings is like Inspect, for this directory alone.
func (s *Store) holdings(ctx context.Context, name string) ([]driver.Holding, error) {
	var all []driver.Holding
	err := s.inspect(ctx, func(in inspection) (err error) {
		all, err = in.holdings(name)
		return err
	})
	return all, err
}

// Tickets implements driver.Store. Like Inspect, it omits dead clients and
// neither waits for writers nor creates a missing store.
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	var all []driver.Ticket
	err := s.inspect(ctx, func(in inspection) (err error) {
		all, err = in.tickets(name)
		return err
	})
	return all[:min(len(all), driver.MaxTickets)], err
}

// inspect runs fn on a snapshot of the database, if there is one.
func (s *Store) inspect(ctx context.Context, fn func(inspection) error) error {
	c, err := newClock()
	if err != nil {
		return err
	}
	if err := s.view(ctx, s.onSnapshot(c, fn)); !errors.Is(err, errNoStore) {
		return err
	}
	return nil
}

// onSnapshot returns a function that runs fn in a read transaction.
func (s *Store) onSnapshot(c bootclock.Clock, fn func(inspection) error) func(*database.Queries) error {
	return func(q *database.Queries) error {
		if err := q.Exec("begin_read"); err != nil {
			return err
		}
		defer func() { _ = q.Exec("rollback") }()
		return fn(inspection{store: s, clock: c, q: q, dead: map[string]bool{"": false}}) // a tombstone has no client
	}
}

// errNoStore means that the directory or its database does not exist yet.
var errNoStore = errors.New("the store does not exist")

// view runs fn, which must not write, on a connection of its own. An openDB would have
// to wait for a stopped writer. It would also create files for the inspecting user,
// often root, which the store's intended user could not open.
func (s *Store) view(ctx context.Context, fn func(*database.Queries) error) error {
	if s.isClosed() {
		return driver.ErrClosed
	}
	err := s.dir.Check()
	if err == nil {
		_, err = os.Lstat(s.dir.DatabasePath())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return errNoStore
	}
	if err != nil {
		return statedir.WrapError(err)
	}
	if odb := s.current.Load(); odb != nil && odb.db.Replaced() {
		s.discardDB(ctx, odb) // a new connection would share its outdated index
	}
	return database.View(ctx, s.dir, s.closed.Done(), fn)
}

// inspection is the state of one call to Inspect or Tickets.
type inspection struct {
	store *Store
	clock bootclock.Clock
	q     *database.Queries
	dead  map[string]bool // by client ID
}

func (in inspection) isDead(id string) bool {
	dead, known := in.dead[id]
	if !known {
		dead = liveness.IsDead(in.store.dir, id)
		in.dead[id] = dead
	}
	return dead
}

// holdings returns the holds in force, with the shares in place of each cover.
func (in inspection) holdings(name string) (all []driver.Holding, err error) {
	err = in.q.Each("inspect", []any{name}, func(row *sql.Rows) error {
		x, h, err := in.scanHolding(row)
		if err != nil {
			return err
		}
		switch x.Left = in.store.remaining(in.clock, x.Name, h); {
		case x.Left <= 0:
		case h.isCover():
			all, err = in.appendShares(all, x)
		case !in.isDead(h.client):
			all = append(all, x)
		}
		return err
	})
	return all, err
}

func (in inspection) appendShares(all []driver.Holding, cover driver.Holding) ([]driver.Holding, error) {
	err := in.q.Each("inspect_shares", []any{cover.Name}, func(row *sql.Rows) error {
		x, s, err := in.scanHolding(row)
		x.Waiters, x.Left = cover.Waiters, cover.Left
		if s.boot == in.clock.Boot {
			x.Left = time.Duration(s.expires - in.clock.Now())
		}
		if err == nil && x.Kind == driver.Permit {
			_, err = in.q.Row("inspect_share_permits", []any{x.Name, x.Owner}, &x.Permits, &x.Capacity)
		}
		if x.Left > 0 && !in.isDead(s.client) {
			all = append(all, x)
		}
		return err
	})
	return all, err
}

// scanHolding scans a row of inspect.sql. It does not set x.Left.
func (in inspection) scanHolding(row *sql.Rows) (x driver.Holding, h hold, err error) {
	var since int64
	var c clientRow
	var awaited bool
	if err := row.Scan(slices.Concat([]any{&x.Name, &since}, h.columns(), c.columns(), []any{&awaited})...); err != nil {
		return x, h, err
	}
	if awaited {
		waiters, err := in.tickets(x.Name)
		if err != nil {
			return x, h, err
		}
		x.Waiters = len(waiters)
	}
	x.Kind, x.Owner, x.Token = h.kind, h.owner, h.token
	x.Resting, x.Revoked, x.Detached = h.state == tombstone, h.state == revoked, h.isDetached()
	x.Client, x.Since = c.info(), in.wallTime(h.boot, since)
	return x, h, nil
}

func (in inspection) tickets(name string) (all []driver.Ticket, err error) {
	if ok, err := in.q.HasTable("shares"); !ok {
		return nil, err
	}
	err = in.q.Each("inspect_tickets", []any{name, in.clock.Boot, in.clock.Now()}, func(row *sql.Rows) error {
		var t ticket
		var since int64
		var c clientRow
		err := row.Scan(append([]any{&t.owner, &t.kind, &t.client, &t.boot, &since}, c.columns()...)...)
		if err != nil || in.isDead(t.client) {
			return err
		}
		x := driver.Ticket{Kind: t.kind, Owner: t.owner, Client: c.info(), Since: in.wallTime(t.boot, since)}
		if t.kind == driver.Permit {
			_, err = in.q.Row("inspect_ticket_permits", []any{t.client, name, t.owner}, &x.Permits)
		}
		all = append(all, x)
		return err
	})
	return all, err
}

// wallTime converts an instant. The result is zero if it is unknown or from another boot.
func (in inspection) wallTime(boot string, instant int64) time.Time {
	if boot != in.clock.Boot || instant == 0 {
		return time.Time{}
	}
	return time.Now().Add(time.Duration(instant - in.clock.Now()))
}

// clientRow is a row of the clients table, without its ID.
type clientRow struct {
	driver.ClientInfo
	started int64
}

func (c *clientRow) columns() []any {
	return []any{&c.ID, &c.Host, &c.PID, &c.Program, &c.Label, &c.started}
}

func (c *clientRow) info() driver.ClientInfo {
	if c.started != 0 {
		c.Started = time.UnixMilli(c.started)
	}
	return c.ClientInfo
}
