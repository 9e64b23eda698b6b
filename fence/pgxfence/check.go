package pgxfence

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// rollbackTimeout limits the wait for a silent server. After it, pgx closes the connection.
const rollbackTimeout = 5 * time.Second

// CheckTx records the lease's token in a transaction that your program has begun. Call it before
// the transaction's own statements, and commit even if those only read. Its errors are those of
// [fence.SQL.CheckTx].
//
// After any error, tx has been rolled back. If tx is nested, that undoes only its savepoint, and
// the outer transaction can still commit its own writes.
func (g *Guard) CheckTx(ctx context.Context, tx pgx.Tx, lease fence.Lease) error {
	return g.checkForeign(ctx, tx, true, lease)
}

// RCheckTx is the reader's form of [Guard.CheckTx]. It needs a transaction that can write, and
// delays other calls for the lock name until that ends. The readers of [Guard.RDo] run concurrently.
func (g *Guard) RCheckTx(ctx context.Context, tx pgx.Tx, lease fence.Lease) error {
	return g.checkForeign(ctx, tx, false, lease)
}

func (g *Guard) checkForeign(ctx context.Context, tx pgx.Tx, writer bool, lease fence.Lease) error {
	if sqltx.IsNil(tx) {
		return lockerr.Invalid("the transaction is nil; pass the result of Begin")
	}
	err := token.WhileHeld(lease, writer, func() error {
		return check(ctx, tx, g.table.Form(writer), lease)
	})
	if err != nil {
		// With a context that is done, pgx would send nothing, and leave a savepoint's writes in place.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rollbackTimeout)
		defer cancel()
		tx.Rollback(ctx)
	}
	return err
}
