// Package sqltx runs the fence's statements in the transaction of any library that is built on
// database/sql. It imports none of those libraries.
package sqltx

import (
	"cmp"
	"context"
	"database/sql"
)

// A Tx is a transaction. The methods are those that ent shares with *sql.Tx.
type Tx interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	Rollback() error
}

// Scan runs a query, and copies the only column of its first row to dest.
func Scan(ctx context.Context, tx Tx, dest any, query string, args ...any) error {
	rows, err := tx.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	if !rows.Next() {
		return cmp.Or(rows.Err(), sql.ErrNoRows)
	}
	if err := rows.Scan(dest); err != nil {
		return err
	}
	return rows.Close()
}
