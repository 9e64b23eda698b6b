//go:build soak

package main

import (
	"database/sql"
	"path/filepath"
	"testing"

	"modernc.org/sqlite"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTransactionCounts(t *testing.T) {
	var counting sqlite.Driver
	counting.RegisterConnectionHook(countTransactions)
	name := servertest.Name()
	sql.Register(name, &counting)
	db, err := sql.Open(name, filepath.Join(t.TempDir(), "db"))
	servertest.Check(t, err)
	defer db.Close()
	_, err = db.Exec("PRAGMA journal_mode=WAL; CREATE TABLE t(x)")
	servertest.Check(t, err)
	for statements, writes := range map[string]int64{
		"BEGIN IMMEDIATE; INSERT INTO t VALUES(1); SELECT x FROM t; COMMIT": 1,
		"BEGIN IMMEDIATE; COMMIT":   1,
		"BEGIN IMMEDIATE; ROLLBACK": 1,
		"DELETE FROM t":             1,
		"SELECT x FROM t":           0,
	} {
		transactions.writes.Store(0)
		transactions.all.Store(0)
		_, err := db.Exec(statements)
		if w, all := transactions.writes.Load(), transactions.all.Load(); err != nil || w != writes || all != 1 {
			t.Errorf("%s: %d writes of %d transactions, %v; want %d of 1", statements, w, all, err, writes)
		}
	}
}
