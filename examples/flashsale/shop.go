package main

import (
	"context"
	"database/sql"

	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast/fence"
)

// A shop is the resource that the lock protects: the stock and the orders.
type shop struct {
	db    *sql.DB
	guard *fence.SQL // nil in an unfenced sale
}

func openShop(ctx context.Context, file string, fenced bool) (*shop, error) {
	db, err := sql.Open("sqlite", file+"?_pragma=busy_timeout(60000)&_pragma=synchronous(off)")
	if err != nil {
		return nil, err
	}
	s := &shop{db: db}
	if fenced {
		if s.guard, err = fence.NewSQL(ctx, db, fence.SQLite, nil); err != nil {
			db.Close()
			return nil, err
		}
	}
	return s, nil
}

// transact runs fn in a transaction. It is the only step that a fenced sale does
// differently, and both the read and the write go through it.
func (s *shop) transact(ctx context.Context, lease fence.Lease, fn func(*sql.Tx) error) error {
	if s.guard != nil {
		return s.guard.Do(ctx, lease, fn)
	}
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := fn(tx); err != nil {
		return err
	}
	return tx.Commit()
}

func (s *shop) readStock(ctx context.Context, lease fence.Lease) (stock int, err error) {
	err = s.transact(ctx, lease, func(tx *sql.Tx) error {
		return tx.QueryRowContext(ctx, `SELECT stock FROM shop`).Scan(&stock)
	})
	return stock, err
}

func (s *shop) placeOrder(ctx context.Context, lease fence.Lease, newStock int) error {
	return s.transact(ctx, lease, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `UPDATE shop SET stock = ?, sold = sold + 1`, newStock)
		return err
	})
}

func (s *shop) rejectOrder(ctx context.Context) error {
	_, err := s.db.ExecContext(ctx, `UPDATE shop SET rejected = rejected + 1`)
	return err
}

func (s *shop) create(ctx context.Context, stock int) error {
	_, err := s.db.ExecContext(ctx, `CREATE TABLE shop AS SELECT ? AS stock, 0 AS sold, 0 AS rejected`, stock)
	return err
}

func (s *shop) count(ctx context.Context) (sold, rejected int, err error) {
	err = s.db.QueryRowContext(ctx, `SELECT sold, rejected FROM shop`).Scan(&sold, &rejected)
	return sold, rejected, err
}
