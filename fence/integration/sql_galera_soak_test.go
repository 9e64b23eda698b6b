//go:build soak

package integration_test

import (
	"database/sql"
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// A row lock holds only on its own node, so Galera aborts one of two holders instead.
func TestGaleraNodesFenceEachOther(t *testing.T) {
	ctx := t.Context()
	first, second := mysqltest.StartGaleraPair(t)
	url := first.URL(t)
	near, far := openMySQL(t, url), openMySQL(t, servertest.WithAddr(t, url, second.Addr()))
	catchUp := func() { second.Exec(t, "SET wsrep_sync_wait = 1; SELECT COUNT(*) FROM mysql.user") }
	nearGuard := near.guard(t, nil)
	must(near.Exec("CREATE TABLE ballast (id INTEGER PRIMARY KEY, n INTEGER) AS SELECT seq AS id, 0 AS n FROM seq_1_to_5000"))
	must(near.Exec("CREATE TABLE seat (id SERIAL PRIMARY KEY, no INTEGER)"))
	catchUp()
	farGuard := far.guard(t, nil)
	sell := func(tx *sql.Tx) error {
		var sold int
		if err := tx.QueryRow("SELECT COUNT(*) FROM seat").Scan(&sold); err != nil {
			return err
		}
		_, err := tx.Exec("INSERT INTO seat (no) VALUES (?)", sold+1)
		return err
	}
	sellFar := func(lease fence.Lease) error {
		tx := must(far.Begin())
		defer tx.Rollback()
		if err := farGuard.Check(ctx, tx, lease); err != nil {
			return err
		}
		if err := sell(tx); err != nil {
			return err
		}
		return tx.Commit()
	}
	// A program begins again after a conflict.
	afterConflicts := func(transaction func() error) (err error) {
		testutil.Eventually(t, "a transaction meets no conflict", func() bool {
			err = transaction()
			return !table.IsConflict(err)
		})
		return err
	}
	const rounds = 20
	for round := range int64(rounds) {
		current := 10 * (round + 1)
		must(near.Exec("UPDATE ballast SET n = n + 1")) // The second node now lags.
		want(t, afterConflicts(func() error { return nearGuard.Do(ctx, token(current), sell) }), nil)
		if round%2 == 0 {
			want(t, afterConflicts(func() error { return sellFar(token(current - 1)) }), fence.ErrStale)
		}
		want(t, afterConflicts(func() error { return sellFar(token(current + 1)) }), nil)
	}
	equal(t, "different seats", far.number(t, "SELECT COUNT(DISTINCT no) FROM seat"), 2*rounds)

	paused := must(far.BeginTx(ctx, nil))
	want(t, errors.Join(farGuard.Check(ctx, paused, fence.Token("b", 1)), sell(paused)), nil)
	want(t, nearGuard.Do(ctx, fence.Token("b", 2), doNothing), nil)
	equal(t, "the overtaken holder is aborted", table.IsConflict(paused.Commit()), true)

	checkOrdersOfSteps(t, second.URL(t))
}
