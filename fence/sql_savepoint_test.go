package fence_test

import (
	"database/sql"
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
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
