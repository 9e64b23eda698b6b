package sqlitestore

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"strings"
)

//go:embed sql
var sqlFiles embed.FS

// queries runs the statements in the sql directory by file name, and prepares each on
// first use. It is not safe for concurrent use.
type queries struct {
	conn  *sql.Conn
	stmts map[string]*sql.Stmt
}

// noCancel is the context for all statements. Each takes microseconds, and the driver
// would start a goroutine for a cancelable context.
var noCancel = context.Background()

func sqlText(name string) string {
	b, err := sqlFiles.ReadFile("sql/" + name + ".sql")
	if err != nil {
		panic(err) // names are constants, so this is a bug
	}
	// The driver keeps a statement prepared only if nothing follows it.
	return strings.TrimRight(string(b), ";\n")
}

func (q *queries) prepare(name string) (*sql.Stmt, error) {
	if s := q.stmts[name]; s != nil {
		return s, nil
	}
	s, err := q.conn.PrepareContext(noCancel, sqlText(name))
	if err != nil {
		return nil, err
	}
	q.stmts[name] = s
	return s, nil
}

// script runs a file of several statements.
func (q *queries) script(name string) error {
	_, err := q.conn.ExecContext(noCancel, sqlText(name))
	return err
}

func (q *queries) exec(name string, args ...any) error {
	_, err := q.execCount(name, args...)
	return err
}

// execCount runs a statement and returns the number of rows affected.
func (q *queries) execCount(name string, args ...any) (int64, error) {
	s, err := q.prepare(name)
	if err != nil {
		return 0, err
	}
	r, err := s.ExecContext(noCancel, args...)
	if err != nil {
		return 0, err
	}
	return r.RowsAffected()
}

// row scans one row into dest and reports whether there was one.
func (q *queries) row(name string, args []any, dest ...any) (bool, error) {
	s, err := q.prepare(name)
	if err != nil {
		return false, err
	}
	err = s.QueryRowContext(noCancel, args...).Scan(dest...)
	if errors.Is(err, sql.ErrNoRows) {
		return false, nil
	}
	return err == nil, err
}

// each calls scan for every row.
func (q *queries) each(name string, args []any, scan func(row *sql.Rows) error) error {
	s, err := q.prepare(name)
	if err != nil {
		return err
	}
	rows, err := s.QueryContext(noCancel, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

// strings returns the values of a single text column.
func (q *queries) strings(name string, args ...any) ([]string, error) {
	var all []string
	err := q.each(name, args, func(row *sql.Rows) error {
		var s string
		err := row.Scan(&s)
		all = append(all, s)
		return err
	})
	return all, err
}

func (q *queries) close() {
	for _, s := range q.stmts {
		_ = s.Close()
	}
}
