package workloads

import (
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

var mysqlStore = Store{Name: "mysql", Title: "MySQL", start: startMySQL}

func startMySQL(tb testing.TB) deployment { return startMySQLWith(tb) }

func startMySQLWith(tb testing.TB, settings ...string) deployment {
	s := mysqltest.Start(tb, mysqltest.Options{Durable: true, Settings: settings})
	product := "MySQL "
	if s.MariaDB() {
		product = "MariaDB "
	}
	return deployment{url: s.URL, admin: s.AdminURL(), version: product + contestants.VersionIn(s.Exec(tb, "SELECT VERSION()"))}
}

func openMySQLMeter(t *trial) sqlMeter {
	db, err := contestants.OpenMySQLPool(t.servers.admin)
	t.check(err)
	t.Cleanup(func() { db.Close() })
	own := 0 // the meter's statements
	status := func(name string) (value int) {
		own++
		t.check(db.QueryRowContext(t.ctx, "SHOW GLOBAL STATUS LIKE '"+name+"'").Scan(&name, &value))
		return value
	}
	return func() sqlUsage {
		connections, statements := status("Threads_connected"), status("Questions")
		return sqlUsage{statements: statements - own, connections: connections - 1}
	}
}
