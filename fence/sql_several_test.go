package fence_test

import (
	"context"
	"database/sql"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
)

// The next two functions are the guide's example.

func newTransferGuard(ctx context.Context, db *sql.DB) (*fence.SQL, error) {
	return fence.NewSQL(ctx, db, fence.MySQL, &fence.SQLOptions{SeveralLocks: true})
}

func transfer(ctx context.Context, guard *fence.SQL, first, second fence.Lease, move func(*sql.Tx) error) error {
	return guard.Do(ctx, first, func(tx *sql.Tx) error {
		if err := guard.CheckTx(ctx, tx, second); err != nil {
			return err
		}
		return move(tx)
	})
}

func doNothing(*sql.Tx) error { return nil }

func TestMySQLGuardForSeveralLocksIsRightInItsFirstTransaction(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	var n int
	g := must(newTransferGuard(ctx, d.DB))
	want(t, transfer(ctx, g, token(1), fence.Token("b", 1), func(tx *sql.Tx) error {
		must(d.Exec("UPDATE data SET n = 1"))
		return tx.QueryRow("SELECT n FROM data").Scan(&n)
	}), nil)
	equal(t, "the number after leading fences", n, 1)

	g = must(newTransferGuard(ctx, d.DB))
	err := g.Do(ctx, token(1), func(tx *sql.Tx) error {
		must(tx.Exec("SELECT n FROM data"))
		want(t, g.Do(ctx, fence.Token("b", 2), doNothing), nil)
		return g.Check(ctx, tx, fence.Token("b", 3))
	})
	equal(t, "an old snapshot is refused", table.IsConflict(err), true)
}

func TestUnexpectedSecondFenceWarnsOnce(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		for _, several := range []bool{false, true} {
			ctx, log := testutil.CaptureLog(t.Context())
			g := d.guard(t, &fence.SQLOptions{SeveralLocks: several})
			for range 2 {
				want(t, transfer(ctx, g, token(1), fence.Token("b", 1), doNothing), nil)
			}
			warnings := 0
			if d.dialect == fence.MySQL && !several {
				warnings = 1
			}
			equal(t, "warnings that name the option", strings.Count(strings.Join(log.Lines(), ""), "SeveralLocks"), warnings)
		}
	})
}

func TestMySQLDoWithOneLockSetsNoSavepoint(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	var name, count string
	want(t, d.guard(t, nil).Do(t.Context(), token(1), func(tx *sql.Tx) error {
		return tx.QueryRow("SHOW SESSION STATUS LIKE 'Com_savepoint'").Scan(&name, &count)
	}), nil)
	equal(t, name, count, "0")
}
