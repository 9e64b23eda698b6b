package sqlitestore

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
)

// The most expired values that one transaction deletes. A Put deletes more than it adds, so
// they do not accumulate between sweeps.
const (
	purgePerPut   = 4
	purgePerSweep = 1000
)

// A stamp is a moment on the clocks that values use.
type stamp struct {
	boot   string
	uptime int64 // nanoseconds, including suspended time
	wall   int64 // Unix nanoseconds
}

func newStamp(c bootclock.Clock) stamp { return stamp{c.Boot, c.Uptime(), time.Now().UnixNano()} }

// since returns the time from then to s. Only the wall clock spans a reboot. The uptime is
// not a general lower bound, because a container may have a boot ID of its own.
func (s stamp) since(then stamp) time.Duration {
	switch {
	case s.boot == then.boot:
		return time.Duration(s.uptime - then.uptime)
	case s.wall < then.wall: // the wall clock is or was wrong, perhaps by years
		return time.Duration(s.uptime)
	}
	return time.Duration(s.wall - then.wall)
}

// valueRow is a row of the name_values table. The zero valueRow means no value.
type valueRow struct {
	driver.Value
	written stamp
	ttl     time.Duration
}

func (r *valueRow) columns() []any {
	return []any{&r.Name, &r.Version, &r.written.boot, &r.written.uptime, &r.written.wall, &r.ttl, &r.Data}
}

// at returns the value with its age. An expired value is absent even before it is purged.
func (r *valueRow) at(now stamp) driver.Value {
	v := r.Value
	v.Age = now.since(r.written)
	if v.Version == 0 || r.ttl > 0 && v.Age >= r.ttl {
		return driver.Value{Name: v.Name}
	}
	return v
}

func readValue(q *database.Queries, c bootclock.Clock, name string) (driver.Value, error) {
	r := valueRow{Name: name}
	_, err := q.Row("get_value", []any{name}, r.columns()...)
	return r.at(newStamp(c)), err
}

func purgeValues(q *database.Queries, now stamp, limit int) error {
	return q.Exec("purge_values", now.boot, now.uptime, now.wall, limit)
}

// ownValue is like Get, for this directory alone.
func (s *Store) ownValue(ctx context.Context, name string) (v driver.Value, err error) {
	v.Name = name
	if s.current.Load() == nil {
		err = s.inspectValues(ctx, func(in inspection) (err error) {
			v, err = readValue(in.q, in.clock, name)
			return err
		})
		return v, err
	}
	err = s.withDB(ctx, func(odb *openDB) error {
		return odb.db.Read(ctx, func(q *database.Queries) (err error) {
			v, err = readValue(q, odb.clock, name)
			return err
		})
	})
	return v, err
}

// ownValues is like Values, for this directory alone.
func (s *Store) ownValues(ctx context.Context) (all []driver.Value, err error) {
	err = s.inspectValues(ctx, func(in inspection) error {
		all = nil // from an earlier attempt
		return in.q.Each("list_values", nil, func(row *sql.Rows) error {
			var r valueRow
			err := row.Scan(r.columns()...)
			if v := r.at(newStamp(in.clock)); v.Version != 0 {
				all = append(all, v)
			}
			return err
		})
	})
	return all, err
}

// inspectValues runs fn unless the database has no table for values.
func (s *Store) inspectValues(ctx context.Context, fn func(inspection) error) error {
	return s.inspect(ctx, func(in inspection) error {
		if ok, err := in.q.HasTable("name_values"); !ok {
			return err
		}
		return fn(in)
	})
}

// put is one step of putAll. The inner stores commit first.
func (odb *openDB) put(ctx context.Context, p driver.Put, seen driver.Value, inner []*Store) (v driver.Value, written bool, err error) {
	var own driver.Value
	err = odb.db.Write(ctx, func(q *database.Queries) (err error) {
		if own, err = readValue(q, odb.clock, p.Name); err != nil {
			return err
		}
		if v, written, err = putAll(ctx, inner, p, record.Merge(seen, own)); err != nil || !written {
			return err
		}
		now := newStamp(odb.clock)
		if err := q.Exec("save_value", p.Name, p.Version, now.boot, now.uptime, now.wall, int64(p.TTL), p.Data); err != nil {
			return err
		}
		return purgeValues(q, now, purgePerPut)
	})
	if err != nil && written && len(inner) > 0 {
		err = fmt.Errorf("%w: only the other default directory has the value: %v", driver.ErrUnknown, err) //nolint:errorlint // Its kind would say that nothing was written.
	}
	if err != nil {
		return v, false, err
	}
	if written && own.Version != p.Version {
		filewatch.Touch(odb.store.dir, filewatch.WakeFile(p.Name))
	}
	if v.Version != p.Version { // a duplicate flushes too, because the original may have failed to
		return v, written, nil
	}
	return v, written, odb.db.Flush()
}

// Now implements driver.ValueStore. The store has no clock but the caller's.
func (s *Store) Now(context.Context, string) (time.Time, error) { return time.Time{}, nil }
