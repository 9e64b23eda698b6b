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

// CheckTx records the lease's token in a transaction that your database library has begun.
// Call it before the transaction's own statements, and commit even if those only read. The
// rules of [SQL.Check] apply.
//
// The transaction can be a *sql.Tx, a *gorm.DB inside Transaction or after Begin, go-zero's
// sqlx.Session, a *sqlx.Tx, a bun.Tx, or an *ent.Tx with the feature sql/execquery. Any other
// type must embed a *sql.Tx, or have its methods ExecContext, QueryContext and Rollback.
//
// Unlike Check, it also examines the kind of the lease. The errors are:
//
//   - [ErrStale] if a later holder has used the guard;
//   - that of holdfast.Lease.Check, such as holdfast.ErrLost, if the lease has ended;
//   - holdfast.ErrInvalid if tx is not a transaction, if the fence is late on MySQL, or if the
//     lease is a semaphore's or a reader's.
//
// After any error, such a transaction has been rolled back, and no write through tx can commit.
// In a nested transaction, that includes the outer ones.
func (g *SQL) CheckTx(ctx context.Context, tx any, lease Lease) error {
	return g.checkLibrary(ctx, tx, true, lease)
}

// RCheckTx is the reader's form of [SQL.CheckTx]. Like [SQL.RCheck], it needs a transaction that
// can write, and delays other calls for the lock name until that ends.
func (g *SQL) RCheckTx(ctx context.Context, tx any, lease Lease) error {
	return g.checkLibrary(ctx, tx, false, lease)
}

func (g *SQL) checkLibrary(ctx context.Context, value any, writer bool, lease Lease) error {
	tx, err := sqltx.From(ctx, value)
	if err != nil {
		return err
	}
	return rollBackOnError(tx, token.WhileHeld(lease, writer, func() error {
		return g.check(ctx, tx, writer, lease, snapshot.Ask)
	}))
}

func rollBackOnError(tx sqltx.Tx, err error) error {
	if err != nil {
		tx.Rollback()
	}
	return err
}
