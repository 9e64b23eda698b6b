package database

import (
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	appID         = 0x486f6c64 // "Hold"; must match sql/set_version.sql
	formatVersion = 1          // must match sql/set_version.sql
)

// setUp configures the connection and initializes an empty database. It is safe to run
// in many processes at once and to retry after SQLITE_BUSY. It does not modify another
// program's database.
func (d *DB) setUp() error {
	empty, err := d.identify()
	if err != nil {
		return err
	}
	if empty {
		if err := d.q.script("set_layout"); err != nil {
			return err
		}
	}
	var mode string
	if _, err := d.q.Row("enable_wal", nil, &mode); err != nil {
		return err
	}
	if mode != "wal" {
		return fmt.Errorf("%w: %s: cannot enable SQLite's write-ahead log; choose a directory on a local disk", driver.ErrRefused, d.path)
	}
	if err := d.q.script("connect"); err != nil {
		return err
	}
	if empty {
		if err := d.create(); err != nil {
			return err
		}
	}
	if err := d.limitLog(); err != nil {
		return err
	}
	return d.guard.pin(d.path)
}

// limitLog keeps the write-ahead log small, whichever page size the database has.
func (d *DB) limitLog() error {
	const size, slack = 1_650_000, 100_000
	var pageSize int
	if _, err := d.q.Row("page_size", nil, &pageSize); err != nil {
		return err
	}
	_, err := d.conn.ExecContext(noCancel, fmt.Sprintf(sqlText("limit_log"), size/pageSize, size+slack))
	return err
}

// identify reports whether the database is empty. It returns an error for another
// program's database or an unsupported format.
func (d *DB) identify() (empty bool, err error) {
	var app, version, tables int64
	if _, err := d.q.Row("identify", nil, &app, &version, &tables); err != nil {
		return false, err
	}
	switch {
	case app == 0 && version == 0 && tables == 0:
		return true, nil
	case app != appID:
		return false, fmt.Errorf("%w: %s belongs to another program; give all clients another directory", driver.ErrRefused, d.path)
	case version > formatVersion:
		return false, fmt.Errorf("%w: %s has format %d, but this version supports only format %d; upgrade Holdfast", driver.ErrRefused, d.path, version, formatVersion)
	case version < formatVersion:
		return false, fmt.Errorf("%w: %s has unknown format %d; move the directory away", driver.ErrRefused, d.path, version)
	}
	return false, nil
}

// create creates the tables unless another process already has.
func (d *DB) create() (err error) {
	if err := d.q.Exec("begin"); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = d.q.Exec("rollback")
		}
	}()
	empty, err := d.identify()
	if err != nil {
		return err
	}
	if empty {
		if err := d.q.script("schema"); err != nil {
			return err
		}
		if err := d.q.script("set_version"); err != nil {
			return err
		}
	}
	return d.q.Exec("commit")
}

// extensions lists the optional parts of the schema in order, each with a table that it adds.
var extensions = []struct{ table, script string }{
	{"tickets", "schema_queue"},
	{"shares", "schema_shares"},
	{"semaphores", "schema_permits"},
	{"name_values", "schema_values"},
}

// ExtendSchema adds the optional tables if they are missing. It needs a write transaction.
func (q *Queries) ExtendSchema() error {
	for _, e := range extensions {
		ok, err := q.HasTable(e.table)
		if err == nil && !ok {
			err = q.script(e.script)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HasTable reports whether an optional table exists. It does not in a database that only
// earlier releases have used.
func (q *Queries) HasTable(name string) (bool, error) {
	return q.Row("has_table", []any{name}, new(int))
}
