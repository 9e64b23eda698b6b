package fence

import (
	"context"
	"database/sql"

	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Check records the lease's token in a transaction that other code begins. For that of an
// ORM, see [SQL.CheckTx]. Only other checks may precede it, because an earlier read or snapshot
// is not fenced. Commit the transaction even if it only reads. Prefer [SQL.Do], which
// ensures both, and which retries a check that meets a serialization failure.
//
// On MySQL, it refuses a late fence with holdfast.ErrInvalid; see the package's documentation.
//
// On any error, including [ErrStale], Check rolls tx back.
func (g *SQL) Check(ctx context.Context, tx *sql.Tx, lease Lease) error {
	return g.checkSQL(ctx, tx, true, lease)
}

func (g *SQL) checkSQL(ctx context.Context, tx *sql.Tx, writer bool, lease Lease) error {
	if tx == nil {
		return lockerr.Invalid("the transaction is nil; begin one, or pass that of an ORM to CheckTx")
	}
	if err := token.Validate(lease); err != nil {
		return rollBackOnError(tx, err)
	}
	return rollBackOnError(tx, token.AndHeld(lease, g.check(ctx, tx, writer, lease, snapshot.Ask)))
}

func rollBackOnError(tx sqltx.Tx, err error) error {
	if err != nil {
		tx.Rollback()
	}
	return err
}
