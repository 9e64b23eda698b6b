package integration_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// The module test/orm tries the real libraries.

// An openTx is a program's transaction, which has already inserted a row into the table note.
type openTx struct {
	check, rcheck func(context.Context, fence.Lease) error
	commit        func() error
}

// eachForeignTx runs test on every guard that checks a program's transaction.
func eachForeignTx(t *testing.T, test func(t *testing.T, begin func() openTx, notes func() int)) {
	const create, insert, count = "CREATE TABLE note (n INTEGER)", "INSERT INTO note VALUES (1)", "SELECT COUNT(*) FROM note"
	eachDatabase(t, func(t *testing.T, d database) {
		g := d.guard(t, nil)
		must(d.Exec(create))
		test(t, func() openTx {
			tx := must(d.Begin())
			if d.dialect == fence.MySQL { // The fence will be late.
				tx.Rollback()
				tx = d.beginAtOwnLevel(t)
			}
			t.Cleanup(func() { tx.Rollback() })
			must(tx.Exec(insert))
			return openTx{
				check:  func(ctx context.Context, l fence.Lease) error { return g.CheckTx(ctx, tx, l) },
				rcheck: func(ctx context.Context, l fence.Lease) error { return g.RCheckTx(ctx, tx, l) },
				commit: tx.Commit,
			}
		}, func() int { return d.number(t, count) })
	})
	for _, name := range []string{"pgx", "pgx-nested"} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			pool, g := openPgx(t)
			must(pool.Exec(ctx, create))
			test(t, func() openTx {
				outer := must(pool.Begin(ctx))
				t.Cleanup(func() { outer.Rollback(context.Background()) })
				tx, commit := outer, func() error { return outer.Commit(ctx) }
				if name == "pgx-nested" {
					tx = must(outer.Begin(ctx))
					commit = func() error { return errors.Join(tx.Commit(ctx), outer.Commit(ctx)) }
				}
				must(tx.Exec(ctx, insert))
				return openTx{
					check:  func(ctx context.Context, l fence.Lease) error { return g.CheckTx(ctx, tx, l) },
					rcheck: func(ctx context.Context, l fence.Lease) error { return g.RCheckTx(ctx, tx, l) },
					commit: commit,
				}
			}, func() (n int) {
				want(t, pool.QueryRow(ctx, count).Scan(&n), nil)
				return n
			})
		})
	}
}

func openPgx(t *testing.T) (*pgxpool.Pool, *pgxfence.Guard) {
	pool := must(pgxpool.New(t.Context(), postgresURL(t)))
	t.Cleanup(pool.Close)
	return pool, must(pgxfence.New(t.Context(), pool, nil))
}

func memoryLocks(t *testing.T) *holdfast.Client {
	locks := must(memstore.New(memstore.NewServer(), nil))
	t.Cleanup(func() { locks.Close(t.Context()) }) // That context is done, so Close does not wait for the leases.
	return locks
}

// A shortLease is unlocked just after its first Check, as if it had ended while the fence waited.
type shortLease struct{ *holdfast.Lease }

func (l shortLease) Check() error {
	defer l.Unlock()
	return l.Lease.Check()
}

func TestCheckTxCommitsOnlyUnderAValidLease(t *testing.T) {
	eachForeignTx(t, func(t *testing.T, begin func() openTx, notes func() int) {
		ctx, locks := t.Context(), memoryLocks(t)
		lock := func(name string) *holdfast.Lease { return must(locks.Mutex(name, nil).Lock(ctx)) }
		held, unlocked := lock("held"), lock("unlocked")
		want(t, unlocked.Unlock(), nil)
		reader := must(locks.RWMutex("read", nil).RLock(ctx))
		permit := must(locks.Semaphore("permit", 2, nil).Acquire(ctx, 1))
		canceled, cancel := context.WithCancel(ctx)
		cancel()
		const reads, writes = true, false
		for _, c := range []struct {
			name  string
			ctx   context.Context
			reads bool
			lease fence.Lease
			want  error
		}{
			{"a lease", ctx, writes, held, nil},
			{"a lease with an epoch", ctx, writes, fence.WithEpoch(held, 1), nil},
			{"a lease of an earlier epoch", ctx, writes, held, fence.ErrStale},
			{"a token", ctx, writes, token(2), nil},
			{"a stale token", ctx, writes, token(1), fence.ErrStale},
			{"a reader's token", ctx, reads, token(4), nil},
			{"an earlier reader", ctx, reads, token(3), nil},
			{"a reader before the writer", ctx, reads, token(1), fence.ErrStale},
			{"a writer before a reader", ctx, writes, token(3), fence.ErrStale},
			{"a read lease", ctx, reads, reader, nil},
			{"a read lease that writes", ctx, writes, reader, holdfast.ErrInvalid},
			{"an ended lease", ctx, writes, unlocked, holdfast.ErrNotHeld},
			{"an ended lease that reads", ctx, reads, unlocked, holdfast.ErrNotHeld},
			{"an ended lease with an epoch", ctx, writes, fence.WithEpoch(unlocked, 1), holdfast.ErrNotHeld},
			{"a lease that ends meanwhile", ctx, writes, shortLease{lock("short")}, holdfast.ErrNotHeld},
			{"a permit", ctx, writes, permit, holdfast.ErrInvalid},
			{"a permit that reads", ctx, reads, fence.WithEpoch(permit, 1), holdfast.ErrInvalid},
			{"no lease", ctx, writes, nil, holdfast.ErrInvalid},
			{"a failed call's lease", ctx, writes, (*holdfast.Lease)(nil), holdfast.ErrInvalid},
			{"a canceled context", canceled, writes, token(9), context.Canceled},
		} {
			before, tx := notes(), begin()
			check := tx.check
			if c.reads {
				check = tx.rcheck
			}
			if err := check(c.ctx, c.lease); !errors.Is(err, c.want) {
				t.Errorf("%s: got error %v, want %v", c.name, err, c.want)
			}
			equal(t, c.name+" commits", tx.commit() == nil, c.want == nil)
			equal(t, c.name+" writes", notes() > before, c.want == nil)
		}
	})
}

// These types have the shapes of GORM's *DB, and of go-zero's session and model.
type (
	gormDB        struct{ Statement *gormStatement }
	gormStatement struct{ ConnPool any }

	Session interface {
		ExecCtx(ctx context.Context, query string, args ...any) (sql.Result, error)
	}
	goZeroTx    struct{ *sql.Tx }
	goZeroModel struct{ Session }
)

func (g goZeroTx) ExecCtx(ctx context.Context, query string, args ...any) (sql.Result, error) {
	return g.ExecContext(ctx, query, args...)
}

func TestCheckTxFindsTheTransactionInALibrarysValue(t *testing.T) {
	ctx, d := t.Context(), openSQLite(t, "wal")
	g := d.guard(t, nil)
	for name, wrap := range map[string]func(*sql.Tx) any{
		"GORM":                  func(tx *sql.Tx) any { return &gormDB{&gormStatement{tx}} },
		"GORM with PrepareStmt": func(tx *sql.Tx) any { return &gormDB{&gormStatement{&struct{ *sql.Tx }{tx}}} },
		"go-zero's session":     func(tx *sql.Tx) any { return goZeroTx{tx} },
		"go-zero's model":       func(tx *sql.Tx) any { return goZeroModel{goZeroTx{tx}} },
	} {
		t.Run(name, func(t *testing.T) {
			tx := must(d.BeginTx(ctx, nil))
			want(t, errors.Join(g.CheckTx(ctx, wrap(tx), fence.Token(name, 2)), tx.Commit()), nil)
			tx = must(d.BeginTx(ctx, nil))
			want(t, g.CheckTx(ctx, wrap(tx), fence.Token(name, 1)), fence.ErrStale)
			want(t, tx.Commit(), sql.ErrTxDone)
		})
	}
	want(t, g.CheckTx(ctx, &gormDB{&gormStatement{d.DB}}, token(1)), holdfast.ErrInvalid)
}

// An opaqueTx can be ended, but runs no statements.
type opaqueTx struct{ tx *sql.Tx }

func (o opaqueTx) Rollback() error { return o.tx.Rollback() }

func TestChecksRefuseAValueThatIsNoTransaction(t *testing.T) {
	ctx, d := t.Context(), openSQLite(t, "wal")
	g, conn, opaque := d.guard(t, nil), must(d.Conn(ctx)), opaqueTx{must(d.Begin())}
	defer conn.Close()
	type wrapper struct{ *sql.Tx }
	type outer struct{ *wrapper }
	for _, value := range []any{nil, (*sql.Tx)(nil), wrapper{}, (*wrapper)(nil), outer{}, d.DB, conn, "BEGIN", opaque} {
		want(t, g.CheckTx(ctx, value, token(1)), holdfast.ErrInvalid)
		want(t, g.RCheckTx(ctx, value, token(1)), holdfast.ErrInvalid)
	}
	want(t, opaque.tx.Commit(), sql.ErrTxDone)
	want(t, g.Check(ctx, nil, token(1)), holdfast.ErrInvalid)
	want(t, g.RCheck(ctx, nil, token(1)), holdfast.ErrInvalid)
	equal(t, "tokens", d.number(t, "SELECT COUNT(*) FROM holdfast_fence"), 0)
}

func TestPgxTransactionNeedsItsOwnGuard(t *testing.T) {
	ctx := t.Context()
	pool, g := openPgx(t)
	for _, tx := range []pgx.Tx{nil, (*pgxpool.Tx)(nil)} {
		want(t, g.CheckTx(ctx, tx, token(1)), holdfast.ErrInvalid)
		want(t, g.RCheckTx(ctx, tx, token(1)), holdfast.ErrInvalid)
	}
	tx := must(pool.Begin(ctx))
	want(t, openSQLite(t, "wal").guard(t, nil).CheckTx(ctx, tx, token(1)), holdfast.ErrInvalid)
	want(t, tx.Commit(ctx), pgx.ErrTxClosed)
}

func TestMySQLCheckTxInsideDoTakesNoSnapshot(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	var n int
	want(t, g.Do(ctx, token(1), func(tx *sql.Tx) error {
		want(t, g.CheckTx(ctx, struct{ *sql.Tx }{tx}, fence.Token("second", 1)), nil)
		must(d.Exec("UPDATE data SET n = 1"))
		return tx.QueryRow("SELECT n FROM data").Scan(&n)
	}), nil)
	equal(t, "the number", n, 1)
}

func TestPgxOuterTransactionCommitsOnlyAfterTheNestedOneIsRolledBack(t *testing.T) {
	ctx := t.Context()
	pool, g := openPgx(t)
	must(pool.Exec(ctx, "CREATE TABLE note (n INTEGER)"))
	want(t, g.Do(ctx, token(2), func(pgx.Tx) error { return nil }), nil)
	for _, c := range []struct {
		name            string
		busy, rollsBack bool
	}{{name: "careless"}, {name: "busy", busy: true}, {name: "careful", rollsBack: true}} {
		outer := must(pool.Begin(ctx))
		defer outer.Rollback(ctx)
		must(outer.Exec(ctx, "INSERT INTO note VALUES (1)"))
		nested := must(outer.Begin(ctx))
		var rows pgx.Rows
		if c.busy {
			rows = must(nested.Query(ctx, "SELECT 1"))
		}
		equal(t, c.name+" passes", g.CheckTx(ctx, nested, token(1)) == nil, false)
		if c.busy {
			rows.Close()
		}
		if c.rollsBack {
			want(t, nested.Rollback(ctx), nil)
		}
		equal(t, c.name+" commits", outer.Commit(ctx) == nil, c.rollsBack)
	}

	conn := must(pool.Acquire(ctx))
	defer conn.Release()
	want(t, g.CheckTx(ctx, must(conn.Begin(ctx)), token(1)), fence.ErrStale)
	equal(t, "the status after an outermost transaction", conn.Conn().PgConn().TxStatus(), 'I')
}
