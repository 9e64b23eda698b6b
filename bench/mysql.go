package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	_ "embed"
	"fmt"
	"net/url"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
)

var (
	//go:embed sql/mysql_table.sql
	mysqlTable string
	//go:embed sql/mysql_acquire.sql
	mysqlAcquire string
	//go:embed sql/mysql_release.sql
	mysqlRelease string
)

var mysqlStore = store{name: "mysql", title: "MySQL", start: startMySQL}

func startMySQL(tb testing.TB) deployment {
	s := mysqltest.Start(tb, mysqltest.Options{Durable: true})
	product := "MySQL "
	if s.MariaDB() {
		product = "MariaDB "
	}
	return deployment{url: s.URL, admin: s.AdminURL(), version: product + versionIn(s.Exec(tb, "SELECT VERSION()"))}
}

func openMySQLPool(rawURL string) (*sql.DB, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, err
	}
	db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s", u.User, u.Host, u.Path))
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(sqlConnections)
	db.SetMaxIdleConns(sqlConnections)
	return db, nil
}

func openMySQLMeter(t *trial) sqlMeter {
	db, err := openMySQLPool(t.servers.admin)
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

// bareMySQL acquires with one upsert and releases with one update. It cannot wait.
type bareMySQL struct {
	*sql.DB
	acquire, release *sql.Stmt
	ttl              time.Duration
}

func openBareMySQL(ctx context.Context, s settings) (locker, error) {
	db, err := openMySQLPool(s.URL)
	if err != nil {
		return nil, err
	}
	if _, err := db.ExecContext(ctx, mysqlTable); err != nil {
		return nil, err
	}
	acquire, err := db.PrepareContext(ctx, mysqlAcquire)
	if err != nil {
		return nil, err
	}
	release, err := db.PrepareContext(ctx, mysqlRelease)
	return &bareMySQL{db, acquire, release, s.TTL}, err
}

func (m *bareMySQL) Lock(ctx context.Context, name string) (func() error, error) {
	owner := rand.Text()
	err := changeRow(ctx, m.acquire, name, owner, m.ttl.Microseconds())
	return func() error { return changeRow(context.Background(), m.release, name, owner) }, err
}

func changeRow(ctx context.Context, statement *sql.Stmt, args ...any) error {
	result, err := statement.ExecContext(ctx, args...)
	if err != nil {
		return err
	}
	return changedRow(result.RowsAffected())
}
