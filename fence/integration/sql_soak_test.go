//go:build soak

package integration_test

import (
	"database/sql"
	"testing"

	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestThroughPgbouncer(t *testing.T) {
	b := pgtest.Start(t, pgtest.Options{}).StartBouncer(t)
	d := openPostgres(t, b.URL(t)+"&default_query_exec_mode=exec")
	testLostUpdate(t, sqlResource(t, d, sql.LevelDefault))
	testConcurrentHolders(t, sqlResource(t, d, sql.LevelSerializable))
	testReaders(t, sqlResource(t, d, sql.LevelReadCommitted))
}

// Snapshot isolation is the default in recent versions of MariaDB.
func TestSnapshotIsolation(t *testing.T) {
	s := mysqltest.Start(t, mysqltest.Options{})
	if !s.MariaDB() {
		t.Skip("not applicable: MySQL has no such setting")
	}
	s.Exec(t, "SET GLOBAL innodb_snapshot_isolation = ON")
	for _, level := range []sql.IsolationLevel{sql.LevelRepeatableRead, sql.LevelSerializable} {
		testConcurrentHolders(t, sqlResource(t, openMySQL(t, s.URL(t)), level))
		testConcurrentReaders(t, sqlResource(t, openMySQL(t, s.URL(t)), level))
	}
}
