// Package pgxfence checks fencing tokens in pgx transactions. It uses the same table as
// [fence.SQL], so the two can guard the same data.
package pgxfence

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Options is [fence.SQLOptions] for pgx. A nil *Options selects the defaults.
type Options struct {
	Table     string
	Isolation pgx.TxIsoLevel
}

// A Guard runs fenced transactions. It is safe for concurrent use.
type Guard struct {
	pool      *pgxpool.Pool
	table     *table.Table
	txOptions pgx.TxOptions
}

// New returns a guard for pool, and creates its table if it is missing. See [fence.NewSQL].
func New(ctx context.Context, pool *pgxpool.Pool, o *Options) (*Guard, error) {
	if pool == nil {
		return nil, lockerr.Invalid("the pool is nil; pass the result of pgxpool.New")
	}
	o = cmp.Or(o, &Options{})
	t, err := table.New(string(fence.Postgres), o.Table)
	if err != nil {
		return nil, err
	}
	if err := pool.Ping(ctx); err != nil {
		return nil, fmt.Errorf("fence: connect: %w", err)
	}
	err = t.Ensure(func(statement string) error {
		_, err := pool.Exec(ctx, statement)
		return err
	}, func(statement string, result *string) error {
		return pool.QueryRow(ctx, statement).Scan(result)
	})
	if err != nil {
		return nil, err
	}
	return &Guard{pool: pool, table: t, txOptions: pgx.TxOptions{IsoLevel: o.Isolation}}, nil
}

// Do begins a transaction, records the lease's token in it, calls fn once and commits.
// If the token is stale, it returns [fence.ErrStale] without calling fn. The rules of
// [fence.SQL.Do] apply.
func (g *Guard) Do(ctx context.Context, lease fence.Lease, fn func(tx pgx.Tx) error) error {
	if err := token.Validate(lease); err != nil {
		return err
	}
	for {
		called := false
		err := pgx.BeginTxFunc(ctx, g.pool, g.txOptions, func(tx pgx.Tx) error {
			if err := token.AndHeld(lease, check(ctx, tx, g.table.Writer, lease)); err != nil {
				return err
			}
			called = true
			return fn(tx)
		})
		if called || !table.IsConflict(err) {
			return err
		}
	}
}

// check records the token, and returns ErrStale if it is too small.
func check(ctx context.Context, tx pgx.Tx, form table.Form, lease fence.Lease) error {
	var newest int64
	if err := tx.QueryRow(ctx, form.Record.Text, form.Record.Args(lease)...).Scan(&newest); err != nil {
		return table.RecordError(lease, err)
	}
	return token.Compare(lease, newest)
}

// RDo is the reader's form of [Guard.Do]. It calls fn once in a read-only transaction,
// concurrently with other readers. The rules of [fence.SQL.RDo] apply.
func (g *Guard) RDo(ctx context.Context, lease fence.Lease, fn func(tx pgx.Tx) error) error {
	return g.table.Read(lease, func() (passed bool, err error) {
		err = pgx.BeginTxFunc(ctx, g.pool, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
			if err := table.CheckSnapshot(lease, tx.QueryRow(ctx, g.table.Seen.Text, lease.Name())); err != nil {
				return err
			}
			passed = true
			return fn(tx)
		})
		return passed, err
	}, func(statement string, args ...any) error {
		_, err := g.pool.Exec(ctx, statement, args...)
		return err
	})
}
