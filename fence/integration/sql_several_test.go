package integration_test

import (
	"context"
	"database/sql"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// transfer is the guide's example.
func transfer(ctx context.Context, guard *fence.SQL, first, second fence.Lease, move func(*sql.Tx) error) error {
	return guard.Do(ctx, first, func(tx *sql.Tx) error {
		if err := guard.CheckTx(ctx, tx, second); err != nil {
			return err
		}
		return move(tx)
	})
}

func doNothing(*sql.Tx) error { return nil }

func TestMySQLSecondFenceIsRightInAGuardsFirstTransaction(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	var n int
	g := d.guard(t, nil)
	want(t, transfer(ctx, g, token(1), fence.Token("b", 1), func(tx *sql.Tx) error {
		must(d.Exec("UPDATE data SET n = 1"))
		return tx.QueryRow("SELECT n FROM data").Scan(&n)
	}), nil)
	equal(t, "the number after leading fences", n, 1)

	g = d.guard(t, nil)
	err := g.Do(ctx, token(1), func(tx *sql.Tx) error {
		must(tx.Exec("SELECT n FROM data"))
		want(t, g.Do(ctx, fence.Token("b", 2), doNothing), nil)
		return g.Check(ctx, tx, fence.Token("b", 3))
	})
	wantLate(t, err)
}

func TestMySQLDoWithOneLockSetsNoSavepoint(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	var name, count string
	want(t, d.guard(t, nil).Do(t.Context(), token(1), func(tx *sql.Tx) error {
		return tx.QueryRow("SHOW SESSION STATUS LIKE 'Com_savepoint'").Scan(&name, &count)
	}), nil)
	equal(t, name, count, "0")
}
