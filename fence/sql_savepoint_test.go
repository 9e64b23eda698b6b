package fence_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/sqltx"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
)

func TestMySQLCheckAfterAnEngineWithoutSavepointsIsLate(t *testing.T) {
	ctx, server := t.Context(), mysqltest.Shared(t)
	if !server.MariaDB() {
		t.Skip("not applicable: only MariaDB has Aria")
	}
	d := openMySQL(t, server.URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE price ENGINE=Aria AS SELECT 1 AS n"))
	afterReads := func() *sql.Tx {
		tx := must(d.BeginTx(ctx, nil))
		must(tx.Exec("SELECT n FROM price"))
		must(tx.Exec("SELECT COUNT(*) FROM holdfast_fence"))
		return tx
	}
	first, second := afterReads(), afterReads()
	want(t, errors.Join(g.Check(ctx, first, token(2)), first.Commit()), nil)
	equal(t, "an old snapshot is refused", table.IsConflict(g.Check(ctx, second, token(3))), true)
	want(t, g.RCheck(ctx, afterReads(), token(1)), fence.ErrStale)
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
