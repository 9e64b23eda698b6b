package fence

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A Dialect is a kind of SQL database.
type Dialect string

// The dialects. Each works with the database/sql driver that the program imports.
const (
	Postgres Dialect = "postgres"
	MySQL    Dialect = "mysql"  // also MariaDB; the data must be in InnoDB tables
	SQLite   Dialect = "sqlite" // 3.35 or later; set a busy timeout for concurrent use
)

// SQLOptions configures an [SQL] guard. A nil *SQLOptions selects the defaults.
type SQLOptions struct {
	// Table is the table of tokens, as TABLE or SCHEMA.TABLE in lower case. All users of
	// a resource must use the same one. The default is holdfast_fence. On PostgreSQL,
	// the schema is required if another schema has a table of the same name.
	Table string

	// Isolation is the isolation level of the writers' transactions. Fencing works at
	// every level. The default is the database's. Readers use REPEATABLE READ.
	Isolation sql.IsolationLevel
}

// SQL is a guard that keeps tokens in a table, with one row for each lock name. It is
// safe for concurrent use, also by several processes.
type SQL struct {
	db        *sql.DB
	table     *table.Table
	txOptions sql.TxOptions
	snapshot  sql.TxOptions // for readers
}

// NewSQL returns a guard for db, and creates its table if it is missing. Once the table
// exists, the guard needs only the rights SELECT, INSERT and UPDATE on it.
func NewSQL(ctx context.Context, db *sql.DB, d Dialect, o *SQLOptions) (*SQL, error) {
	if db == nil {
		return nil, lockerr.Invalid("the database is nil; pass the result of sql.Open")
	}
	o = cmp.Or(o, &SQLOptions{})
	t, err := table.New(string(d), o.Table)
	if err != nil {
		return nil, err
	}
	if err := db.PingContext(ctx); err != nil {
		return nil, fmt.Errorf("fence: connect: %w", err)
	}
	err = t.Ensure(func(statement string) error {
		_, err := db.ExecContext(ctx, statement)
		return err
	}, func(statement string, result *string) error {
		return db.QueryRowContext(ctx, statement).Scan(result)
	})
	if err != nil {
		return nil, err
	}
	g := &SQL{db: db, table: t, txOptions: sql.TxOptions{Isolation: o.Isolation}, snapshot: sql.TxOptions{ReadOnly: true}}
	if d != SQLite { // It has only one level, and some drivers refuse to set it.
		g.snapshot.Isolation = sql.LevelRepeatableRead
	}
	return g, nil
}

// Schema returns the statement that creates a guard's table, for use in a migration.
// An empty name selects the default table. On PostgreSQL, it is a DO block that also closes
// the table to the roles anon and authenticated, and a new table to PUBLIC.
func Schema(d Dialect, name string) (string, error) {
	t, err := table.New(string(d), name)
	if err != nil {
		return "", err
	}
	return t.Create, nil
}

// Do begins a transaction, records the lease's token in it, calls fn once and commits.
// If the token is stale or the lease has ended, it returns that error without calling fn.
// Transactions for one lock name run one at a time, so calls must not be nested. For
// further locks, call [SQL.Check] at the start of fn.
//
// Only the statements on tx are fenced. If an ORM runs yours, use [SQL.CheckTx] instead.
//
// A read and the write that depends on it may be in one call or in two. If fn fails, Do
// rolls back, token included, and returns fn's error; discard what fn has read. As with
// any transaction, a commit whose reply is lost may have taken effect.
func (g *SQL) Do(ctx context.Context, lease Lease, fn func(tx *sql.Tx) error) error {
	tx, err := g.begin(ctx, lease)
	if err != nil {
		return err
	}
	return finish(ctx, tx, fn)
}

// finish calls fn, and commits tx if that succeeds.
func finish(ctx context.Context, tx *sql.Tx, fn func(tx *sql.Tx) error) error {
	defer tx.Rollback()
	if err := fn(tx); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		if errors.Is(err, sql.ErrTxDone) {
			err = cmp.Or(ctx.Err(), err) // database/sql rolls back when ctx is done
		}
		return fmt.Errorf("fence: commit: %w", err)
	}
	return nil
}

// begin returns a writer's transaction that has passed check.
func (g *SQL) begin(ctx context.Context, lease Lease) (*sql.Tx, error) {
	if err := token.Validate(lease); err != nil {
		return nil, err
	}
	for {
		tx, err := g.db.BeginTx(ctx, &g.txOptions)
		if err != nil {
			return nil, fmt.Errorf("fence: begin: %w", err)
		}
		err = token.AndHeld(lease, g.check(ctx, tx, true, lease, snapshot.Begin))
		if err == nil {
			return tx, nil
		}
		tx.Rollback()
		// A conflict follows a wait for the row, so a retry needs no delay.
		if !table.IsConflict(err) {
			return nil, err
		}
	}
}

// Run implements [Guard] for a resource outside the database. It commits the token, and
// then keeps the name's row locked while fn runs. If the connection breaks meanwhile,
// another call can overlap fn, and Run returns an error when fn has returned.
//
// Each call occupies a connection, and on SQLite the whole database, so fn could
// deadlock by using the guard's database. Use [SQL.Do] for data that is stored there.
func (g *SQL) Run(ctx context.Context, lease Lease, fn func() error) error {
	// The effects of fn outlast a rollback or a crash, so the token must too.
	if err := g.Do(ctx, lease, func(*sql.Tx) error { return nil }); err != nil {
		return err
	}
	// Once fn has started, the end of ctx must not unlock the row.
	txCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	detach := context.AfterFunc(ctx, cancel)
	tx, err := g.begin(txCtx, lease)
	if !detach() {
		return ctx.Err() // cancel rolls back
	}
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := fn(); err != nil {
		return err
	}
	if err := tx.Rollback(); err != nil {
		return fmt.Errorf("fence: another holder of lock %q may have run at the same time: %w", lease.Name(), err)
	}
	return nil
}
