package fence

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/adoption"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Check records the lease's token in a transaction that other code begins. For that of an
// ORM, see [SQL.CheckTx]. Only other checks may precede it, because an earlier read or snapshot
// is not fenced. Commit the transaction even if it only reads. Prefer [SQL.Do], which
// ensures both, and which retries a check that meets a serialization failure.
//
// On MySQL, checks that precede the transaction's other statements take no snapshot. After a
// read, Check fails if another holder has written since the transaction's snapshot. Like
// PostgreSQL's, that error has a method SQLState that returns "40001". Begin again.
//
// On any error, including [ErrStale], Check rolls tx back.
func (g *SQL) Check(ctx context.Context, tx *sql.Tx, lease Lease) error {
	return g.checkSQL(ctx, tx, true, lease)
}

func (g *SQL) checkSQL(ctx context.Context, tx *sql.Tx, writer bool, lease Lease) error {
	if tx == nil {
		return lockerr.Invalid("the transaction is nil; begin one, or pass that of an ORM to CheckTx")
	}
	return rollBackOnError(tx, g.checkForeign(ctx, tx, writer, lease))
}

func rollBackOnError(tx sqltx.Tx, err error) error {
	if err != nil {
		tx.Rollback()
	}
	return err
}

// noteWrite tells hasOldSnapshot that a write with the lease's token may now be its own.
func (g *SQL) noteWrite(lease Lease) {
	if g.table.Origin.Text != "" {
		adoption.Clear(token.Origin(lease))
	}
}

// checkForeign is check for a transaction that may already have a snapshot.
func (g *SQL) checkForeign(ctx context.Context, tx sqltx.Tx, writer bool, lease Lease) error {
	form := g.table.Form(writer)
	if err := token.Validate(lease); err != nil {
		return err
	}
	if g.table.Origin.Text == "" { // The server refuses an old snapshot itself.
		return check(ctx, tx, form, lease)
	}
	old := false
	probe, err := snapshot.Ask(ctx, tx, g.table)
	if err == nil && probe.Possible {
		old, err = g.hasOldSnapshot(ctx, tx, lease)
	}
	if err != nil {
		return fmt.Errorf("fence: read the tokens of lock %q: %w", lease.Name(), cmp.Or(ctx.Err(), err))
	}
	if err := check(ctx, tx, form, lease); err != nil {
		return err
	}
	if old {
		return oldSnapshotError{lease.Name()}
	}
	probe.Remember(1) // form.Newest
	if writer {
		g.noteWrite(lease)
	}
	return nil
}

// hasOldSnapshot reports whether tx cannot see another holder's write. It locks the row
// first, because the plain read takes a snapshot if tx has none.
func (g *SQL) hasOldSnapshot(ctx context.Context, tx sqltx.Tx, lease Lease) (bool, error) {
	lock, origin := g.table.Lock, g.table.Origin
	if _, err := tx.ExecContext(ctx, lock.Text, lock.Args(lease)...); err != nil {
		return false, err
	}
	if adoption.Pending(token.Origin(lease)) {
		lease = token.New(lease.Name(), -1) // No write has this token, so each one counts.
	}
	var current, visible string
	if err := sqltx.Scan(ctx, tx, &current, origin.Text+" FOR UPDATE", origin.Args(lease)...); err != nil {
		return false, err
	}
	err := sqltx.Scan(ctx, tx, &visible, origin.Text, origin.Args(lease)...)
	return visible != current, err
}

type oldSnapshotError struct{ name string }

func (e oldSnapshotError) Error() string {
	return fmt.Sprintf("fence: another holder of lock %q has written since this transaction's snapshot; begin the transaction under the lock, and check the token first", e.name)
}

// SQLState returns the code of a serialization failure, after which programs begin again.
func (oldSnapshotError) SQLState() string { return "40001" }
