package workloads

import (
	"database/sql"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A sqlMeter reads a SQL server's statistics, less the meter's own share.
type sqlMeter func() sqlUsage

type sqlUsage struct {
	statements  int // cumulative
	connections int
}

// A sqlServer is a store whose connections are limited.
type sqlServer struct {
	defaultLimit int
	start        func(tb testing.TB, settings ...string) deployment
	openMeter    func(*trial) sqlMeter
	openPool     func(url string) (*sql.DB, error)
}

// roomyLimit is over twice what 80 clients use, because waiters save connections from half of it.
const roomyLimit = 1000

var sqlServers = map[string]sqlServer{
	"postgres": {100, startPostgresWith, openPostgresMeter, func(url string) (*sql.DB, error) { return sql.Open("pgx", url) }},
	"mysql":    {151, startMySQLWith, openMySQLMeter, contestants.OpenMySQLPool},
}

// occupy waits until the connections of earlier trials are gone, and then holds n idle ones.
func (s sqlServer) occupy(t *trial, meter sqlMeter, n int) {
	for end := time.Now().Add(contestants.Patience); meter().connections > 0; t.sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("an earlier round still has connections after %v", contestants.Patience)
		}
	}
	db, err := s.openPool(t.url)
	t.check(err)
	t.Cleanup(func() { db.Close() })
	db.SetMaxOpenConns(n)
	for range n {
		conn, err := db.Conn(t.ctx)
		t.check(err)
		t.Cleanup(func() { conn.Close() })
	}
}
