package integration_test

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/internal/table"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestMySQLLeaseMayRepeatItsFenceOnlyInOneTransaction(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g, second := d.guard(t, nil), d.guard(t, &fence.SQLOptions{Table: "second"})
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	const read = "SELECT n FROM data"
	// The last step is the fence that is judged.
	for _, c := range []struct{ steps, want string }{
		{"fence; read; fence", "passed"},
		{"fence; read; fence; read; fence", "passed"},
		{"fence; other; read; other; fence", "passed"},
		{"reader; read; fence", "passed"},
		{"fence; read; reader", "passed"},
		{"fence; read; SHOW SESSION STATUS LIKE 'Uptime'; fence", "passed"},
		{"fence; SAVEPOINT s; read; fence; ROLLBACK TO s; fence", "passed"},
		{"other; SAVEPOINT s; fence; read; ROLLBACK TO s; fence", "passed"},
		{"SAVEPOINT s; fence; ROLLBACK TO s; read; earlier holder; fence", "old"},
		{"fence; read; other", "late"},
		{"fence; read; fence; other", "late"},
		{"fence; read; next lease", "late"},
		{"fence; read; second table", "late"},
		{"fence; COMMIT AND CHAIN; read; fence", "late"},
		{"fence; ROLLBACK AND CHAIN; read; fence", "late"},
	} {
		t.Run(c.steps, func(t *testing.T) {
			ctx, lease := t.Context(), fence.Token(c.steps, 2)
			tx := must(d.BeginTx(ctx, nil))
			defer tx.Rollback()
			var err error
			for step := range strings.SplitSeq(c.steps, "; ") {
				want(t, err, nil)
				switch step {
				case "fence":
					err = g.Check(ctx, tx, lease)
				case "reader":
					err = g.RCheck(ctx, tx, lease)
				case "other":
					err = g.Check(ctx, tx, token(1))
				case "next lease":
					err = g.Check(ctx, tx, fence.Token(c.steps, 3))
				case "second table":
					err = second.Check(ctx, tx, lease)
				case "earlier holder": // The rollback has freed the row.
					err = g.Do(ctx, fence.Token(c.steps, 1), doNothing)
				case "read":
					_, err = tx.Exec(read)
				default:
					_, err = tx.Exec(step)
				}
			}
			switch c.want {
			case "passed":
				want(t, err, nil)
			case "old":
				equal(t, "refused", table.IsConflict(err), true)
			case "late":
				wantLate(t, err)
			}
		})
	}
}

func TestMySQLRepeatedFenceTakesNoSnapshot(t *testing.T) {
	ctx, d := t.Context(), openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TABLE data AS SELECT 0 AS n"))
	var n int
	want(t, g.Do(ctx, token(1), func(tx *sql.Tx) error {
		must(tx.Exec("SELECT 1"))
		want(t, g.Check(ctx, tx, token(1)), nil)
		must(d.Exec("UPDATE data SET n = 1"))
		return tx.QueryRow("SELECT n FROM data").Scan(&n)
	}), nil)
	equal(t, "the number", n, 1)
}
