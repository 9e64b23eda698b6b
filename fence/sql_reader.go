package fence

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/table"
)

// RDo is the reader's form of [SQL.Do]. It calls fn once in a read-only transaction, whose
// snapshot has the commits of all earlier writers and of no later one. If a later writer
// has committed, it returns [ErrStale] without calling fn.
//
// A token that is greater than all recorded ones is committed first, which waits for a
// writer's open transaction. While fn runs, RDo holds no row lock, so it delays neither
// readers nor writers. SQLite needs WAL mode for that.
func (g *SQL) RDo(ctx context.Context, lease Lease, fn func(tx *sql.Tx) error) error {
	return g.table.Read(lease, func() (bool, error) {
		tx, err := g.db.BeginTx(ctx, &g.snapshot)
		if err != nil {
			return false, fmt.Errorf("fence: begin: %w", err)
		}
		if err := table.CheckSnapshot(lease, tx.QueryRowContext(ctx, g.table.Seen.Text, lease.Name())); err != nil {
			tx.Rollback()
			return false, cmp.Or(ctx.Err(), err)
		}
		return true, finish(ctx, tx, fn)
	}, func(statement string, args ...any) error {
		if _, err := g.db.ExecContext(ctx, statement, args...); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		return nil
	})
}

// RCheck is the reader's form of [SQL.Check], and has the same rules. It records the token
// in tx, which therefore cannot be read-only, and which delays other calls for the lock
// name until it ends. Prefer [SQL.RDo], whose readers run concurrently.
func (g *SQL) RCheck(ctx context.Context, tx *sql.Tx, lease Lease) error {
	return g.checkSQL(ctx, tx, false, lease)
}

// RRun implements [Guard] for a resource outside the database. It occupies no connection
// while fn runs, and does not keep a later writer out. Instead it checks the token again
// afterwards, so use what fn has read only if RRun returns nil.
func (g *SQL) RRun(ctx context.Context, lease Lease, fn func() error) error {
	current := func(l Lease) error { return g.RDo(ctx, l, func(*sql.Tx) error { return nil }) }
	if err := current(lease); err != nil {
		return err
	}
	// Run commits a writer's token before its first effect, which may be why fn failed.
	err := fn()
	// What fn has read is valid even if the lease has ended since.
	return cmp.Or(current(Token(lease.Name(), lease.Token())), err)
}
