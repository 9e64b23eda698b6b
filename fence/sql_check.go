package fence

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/adoption"
)

// Check records the lease's token in a transaction that other code begins, such as an
// ORM. Only other checks may precede it, because an earlier read or snapshot
// is not fenced. Commit the transaction even if it only reads. Prefer [SQL.Do], which
// ensures both, and which retries a check that meets a serialization failure.
//
// On MySQL, checks that precede the transaction's other statements take no snapshot. After a
// read, Check fails if another holder has written since the transaction's snapshot. Like
// PostgreSQL's, that error has a method SQLState that returns "40001". Begin again.
//
// On any error, including [ErrStale], Check rolls tx back.
func (g *SQL) Check(ctx context.Context, tx *sql.Tx, lease Lease) error {
	if err := g.checkForeign(ctx, tx, g.table.Writer, lease); err != nil {
		return err
	}
	g.noteWrite(lease)
	return nil
}

// noteWrite tells hasOldSnapshot that a write with the lease's token may now be its own.
func (g *SQL) noteWrite(lease Lease) {
	if g.table.Origin.Text != "" {
		adoption.Clear(lease)
	}
}

// checkForeign is check for a transaction that may already have a snapshot.
func (g *SQL) checkForeign(ctx context.Context, tx *sql.Tx, form table.Form, lease Lease) (err error) {
	defer func() {
		if err != nil {
			tx.Rollback()
		}
	}()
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
	return nil
}

// hasOldSnapshot reports whether tx cannot see another holder's write. It locks the row
// first, because the plain read takes a snapshot if tx has none.
func (g *SQL) hasOldSnapshot(ctx context.Context, tx *sql.Tx, lease Lease) (bool, error) {
	lock, origin := g.table.Lock, g.table.Origin
	if _, err := tx.ExecContext(ctx, lock.Text, lock.Args(lease)...); err != nil {
		return false, err
	}
	if adoption.Pending(lease) != nil {
		lease = token.New(lease.Name(), -1) // No write has this token, so each one counts.
	}
	var current, visible string
	if err := tx.QueryRowContext(ctx, origin.Text+" FOR UPDATE", origin.Args(lease)...).Scan(&current); err != nil {
		return false, err
	}
	err := tx.QueryRowContext(ctx, origin.Text, origin.Args(lease)...).Scan(&visible)
	return visible != current, err
}

type oldSnapshotError struct{ name string }

func (e oldSnapshotError) Error() string {
	return fmt.Sprintf("fence: another holder of lock %q has written since this transaction's snapshot; begin the transaction under the lock, and check the token first", e.name)
}

// SQLState returns the code of a serialization failure, after which programs begin again.
func (oldSnapshotError) SQLState() string { return "40001" }
