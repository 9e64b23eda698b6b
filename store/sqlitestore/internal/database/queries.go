package database

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"strings"
)

//go:embed sql
var sqlFiles embed.FS

// Queries runs the statements in the sql directory by file name, and prepares each on
// first use. It is not safe for concurrent use.
type Queries struct {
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

func (q *Queries) prepare(name string) (*sql.Stmt, error) {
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
func (q *Queries) script(name string) error {
	_, err := q.conn.ExecContext(noCancel, sqlText(name))
	return err
}

// Exec runs a statement.
func (q *Queries) Exec(name string, args ...any) error {
	_, err := q.ExecCount(name, args...)
	return err
}

// ExecCount runs a statement and returns the number of rows affected.
func (q *Queries) ExecCount(name string, args ...any) (int64, error) {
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

// Row scans one row into dest and reports whether there was one.
func (q *Queries) Row(name string, args []any, dest ...any) (bool, error) {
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

// Each calls scan for every row.
func (q *Queries) Each(name string, args []any, scan func(row *sql.Rows) error) error {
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

// Strings returns the values of a single text column.
func (q *Queries) Strings(name string, args ...any) ([]string, error) {
	var all []string
	err := q.Each(name, args, func(row *sql.Rows) error {
		var s string
		err := row.Scan(&s)
		all = append(all, s)
		return err
	})
	return all, err
}

func (q *Queries) close() {
	for _, s := range q.stmts {
		_ = s.Close()
	}
}
