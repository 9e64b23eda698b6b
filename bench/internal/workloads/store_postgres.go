package workloads

import (
	"database/sql"
	"net/url"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

var (
	postgresStore = Store{Name: "postgres", Title: "PostgreSQL", start: startPostgres}
	postgresNear  = Store{Name: "postgres-0.25ms", Title: "PostgreSQL, 0.25 ms of delay each way", start: startPostgresNear}
)

func startPostgresNear(tb testing.TB) deployment {
	d := startPostgres(tb)
	u, err := url.Parse(d.url(tb))
	servertest.Check(tb, err)
	u.Host = startProxy(tb, u.Host, 250*time.Microsecond)
	d.url = func(testing.TB) string { return u.String() }
	return d
}

func startPostgres(tb testing.TB) deployment {
	d := startPostgresWith(tb)
	address := d.url(tb)
	d.url = func(testing.TB) string { return address }
	return d
}

// startPostgresWith gives each trial its own database.
func startPostgresWith(tb testing.TB, settings ...string) deployment {
	s := pgtest.Start(tb, pgtest.Options{
		Durable: true, Settings: append(settings, "shared_preload_libraries=pg_stat_statements", "pg_stat_statements.track=none"),
	})
	s.Exec(tb, "CREATE EXTENSION pg_stat_statements")
	return deployment{url: s.DatabaseURL, admin: s.AdminURL(), version: "PostgreSQL " + contestants.VersionIn(s.Exec(tb, "SHOW server_version"))}
}

// openPostgresMeter turns on the counting of statements for this trial only, because it
// slows the server.
func openPostgresMeter(t *trial) sqlMeter {
	config, err := pgx.ParseConfig(t.url)
	t.check(err)
	db, err := sql.Open("pgx", t.servers.admin)
	t.check(err)
	t.Cleanup(func() { db.Close() })
	_, err = db.ExecContext(t.ctx, "ALTER ROLE "+pgx.Identifier{config.User}.Sanitize()+" SET pg_stat_statements.track = 'top'")
	t.check(err)
	_, err = db.ExecContext(t.ctx, "SELECT pg_stat_statements_reset()") // a full table would drop counts
	t.check(err)
	return func() (u sqlUsage) {
		t.check(db.QueryRowContext(t.ctx, contestants.PostgresUsage).Scan(&u.statements, &u.connections))
		return u
	}
}
