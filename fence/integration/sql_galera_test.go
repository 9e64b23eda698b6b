package integration_test

import (
	"database/sql"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// Without a binary log, Galera counts savepoints in another way once a connection has written.
func TestGaleraCheckChangesNoResultOfACorrectProgram(t *testing.T) {
	server := mysqltest.StartGalera(t, mysqltest.Options{})
	// Two sellers begin together, and then take turns. Their connections are new in the first round.
	sell := func(fenced bool) (seats int) {
		url := server.URL(t)
		d, sellers := openMySQL(t, url), mysqltest.Open(t, url)
		g := d.guard(t, nil)
		must(d.Exec("CREATE TABLE seat (no INTEGER)"))
		begin := func(name string) *sql.Tx {
			tx := must(sellers.BeginTx(t.Context(), nil))
			if fenced {
				want(t, g.Check(t.Context(), tx, fence.Token(name, 1)), nil)
			}
			return tx
		}
		for range 3 {
			for _, tx := range []*sql.Tx{begin("a"), begin("b")} {
				var sold int
				want(t, tx.QueryRow("SELECT COUNT(*) FROM seat").Scan(&sold), nil)
				must(tx.Exec("INSERT INTO seat VALUES (?)", sold+1))
				want(t, tx.Commit(), nil)
			}
		}
		return d.number(t, "SELECT COUNT(DISTINCT no) FROM seat")
	}
	equal(t, "different seats", sell(true), sell(false))
	checkOrdersOfSteps(t, server.URL(t))
}
