package pgxfence

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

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
// After any error, tx has been rolled back. A nested tx is aborted instead, as by an SQL error, so
// the outer transaction can commit only after you have rolled tx back.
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
		fail(ctx, tx)
	}
	return err
}

const abort = "SELECT CAST('holdfast has aborted this transaction, because its fence has failed' AS integer)"

// fail keeps tx and the transactions around it from committing.
func fail(ctx context.Context, tx pgx.Tx) {
	// With a context that is done, pgx would send nothing.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rollbackTimeout)
	defer cancel()
	if isOutermost(tx) {
		tx.Rollback(ctx)
		return
	}
	_, err := tx.Exec(ctx, abort)
	if _, fromServer := errors.AsType[*pgconn.PgError](err); fromServer || errors.Is(err, pgx.ErrTxClosed) {
		return
	}
	tx.Conn().Close(ctx) // It may be busy with the program's rows.
}

// isOutermost reports whether tx is known not to be a savepoint. pgx has no method for that.
func isOutermost(tx pgx.Tx) bool {
	_, pooled := tx.(*pgxpool.Tx)
	return pooled || fmt.Sprintf("%T", tx) == "*pgx.dbTx"
}
