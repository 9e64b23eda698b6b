package integration_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence/internal/snapshot"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestMySQLCheckAfterAnEngineWithoutSavepointsIsLate(t *testing.T) {
	ctx, server := t.Context(), mysqltest.Shared(t)
	if !server.MariaDB() {
		t.Skip("not applicable: only MariaDB has Aria")
	}
	d := openMySQL(t, server.URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE price ENGINE=Aria AS SELECT 1 AS n"))
	const read = "SELECT n FROM price"
	tx := must(d.BeginTx(ctx, nil))
	must(tx.Exec(read))
	wantLate(t, g.Check(ctx, tx, token(1)))

	tx = must(d.BeginTx(ctx, nil))
	want(t, g.Check(ctx, tx, token(1)), nil)
	must(tx.Exec(read))
	want(t, errors.Join(g.Check(ctx, tx, token(1)), tx.Commit()), nil)
}

// A refusingTx makes the server answer each savepoint with an error.
type refusingTx struct {
	plainTx
	number uint16
}

// plainTx hides a transaction from CheckTx, which would bypass a wrapper that embeds a Tx.
type plainTx = sqltx.Tx

func (r refusingTx) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	if strings.HasPrefix(query, "SAVEPOINT") {
		query = fmt.Sprint("SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = ", r.number)
	}
	return r.plainTx.ExecContext(ctx, query, args...)
}

func TestMySQLCheckExplainsOnlyARefusalOfSavepoints(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	const syntax, unsupported, deadlock = 1064, 1235, 1213
	for number, explained := range map[uint16]bool{syntax: true, unsupported: true, deadlock: false} {
		tx := must(d.Begin())
		err := g.CheckTx(t.Context(), refusingTx{tx, number}, token(1))
		want(t, err, &mysql.MySQLError{Number: number})
		equal(t, err.Error(), strings.Contains(err.Error(), "needs savepoints, but Do"), explained)
		want(t, tx.Commit(), sql.ErrTxDone)
	}
}

func TestMySQLCheckWithoutASavepointNeedsASessionWithoutSnapshots(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	const notPreparable = 1295
	err := g.CheckTx(ctx, refusingTx{must(d.Begin()), notPreparable}, token(1))
	want(t, err, holdfast.ErrInvalid)
	equal(t, err.Error(), strings.Contains(err.Error(), "send plain queries"), true)
	want(t, g.CheckTx(ctx, refusingTx{d.beginIn(t, "READ COMMITTED", sql.LevelDefault), notPreparable}, token(1)), nil)
}

// A secretiveTx has a server that refuses to show its counters.
type secretiveTx struct{ plainTx }

func (s secretiveTx) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	return s.plainTx.QueryContext(ctx, strings.Replace(query, "SHOW", "UNKNOWN", 1), args...)
}

func TestMySQLSingleFenceNeedsNoCounters(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	tx := must(d.BeginTx(ctx, nil))
	probe, err := snapshot.Begin(ctx, secretiveTx{tx}, must(table.New("mysql", "")))
	want(t, err, nil)
	want(t, errors.Join(probe.Admit(ctx, token(1)), probe.Pass(token(1), 0), tx.Commit()), nil)
}
