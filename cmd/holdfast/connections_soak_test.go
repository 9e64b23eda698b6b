//go:build soak && linux

package main

import (
	"database/sql"
	"maps"
	"net/url"
	"strings"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// limitedStores have URLs that allow ten connections.
var limitedStores = map[string]func(testing.TB) string{
	"postgres server": func(tb testing.TB) string {
		return pgtest.Start(tb, pgtest.Options{Settings: []string{"max_connections=13"}}).DatabaseURL(tb) // three are reserved
	},
	"postgres database": func(tb testing.TB) string { return limitPostgres(tb, "DATABASE") },
	"postgres role":     func(tb testing.TB) string { return limitPostgres(tb, "ROLE") },
	"mysql server": func(tb testing.TB) string {
		return mysqltest.Start(tb, mysqltest.Options{Settings: []string{"max-connections=10"}}).URL(tb)
	},
	"mysql account": func(tb testing.TB) string {
		s := mysqltest.Start(tb, mysqltest.Options{})
		s.Exec(tb, "ALTER USER app WITH MAX_USER_CONNECTIONS 10")
		return s.URL(tb)
	},
}

func limitPostgres(tb testing.TB, object string) string {
	s := pgtest.Shared(tb)
	store := s.DatabaseURL(tb)
	u, _ := url.Parse(store)
	s.Exec(tb, "ALTER "+object+" "+u.User.Username()+" CONNECTION LIMIT 10")
	return store
}

func TestWaitersLeaveConnectionsToOthers(t *testing.T) {
	selected := maps.Clone(limitedStores)
	maps.DeleteFunc(selected, func(name string, _ func(testing.TB) string) bool { return !stores.Selected(strings.Fields(name)[0]) })
	for name, newURL := range sample.PickMap(t.Name(), 1, selected) {
		t.Run(name, func(t *testing.T) {
			store, e := newURL(t), newTestEnv(t)
			holder := e.holdfast("--store", store, "--ttl", "6s", "job", "--", "hold", "up", "stop").start()
			e.awaitFile("up")
			e.write("counter", "0\n")
			runs := []*process{holder}
			for i := range 40 {
				args := []string{"--store", store, "job", "--", "sh", "-c", addOne}
				if i%4 == 0 {
					args = append([]string{"--fair"}, args...)
				}
				runs = append(runs, e.holdfast(args...).start())
			}
			time.Sleep(5 * time.Second)
			refused := 0
			for range 20 {
				if ping(t, store) != nil {
					refused++
				}
				time.Sleep(100 * time.Millisecond)
			}
			if refused > 2 {
				t.Errorf("%d of 20 outside connections were refused", refused)
			}
			start := time.Now()
			e.write("stop", "now")
			for _, r := range runs {
				r.wantExit(0)
			}
			t.Logf("%d outside connections were refused, and the runs finished in %v", refused, time.Since(start))
			if got := e.read("counter"); got != "40\n" {
				t.Errorf("counter = %q, want 40", got)
			}
		})
	}
}

func ping(t *testing.T, store string) (err error) {
	var db *sql.DB
	if strings.HasPrefix(store, "mysql:") {
		db = mysqltest.Open(t, store)
	} else if db, err = sql.Open("pgx", store); err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	return db.PingContext(t.Context())
}

func TestMigrationThatResetsItsSchemaRunsAlone(t *testing.T) {
	store, e := stores.Named("postgres").URL(t), newTestEnv(t)
	first := e.holdfast("--store", store, "--ttl", "9s", "migrate", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	second := e.holdfast("--store", store, "migrate", "--", "sh", "-c", "echo ran >second").start()
	for pgtest.Exec(t, store, "SELECT waiters IS NULL FROM holdfast_locks") == "t" {
		time.Sleep(10 * time.Millisecond)
	}
	pgtest.Exec(t, store, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
	time.Sleep(2 * time.Second)
	if e.read("second") != "" {
		t.Error("the second run has started beside the first")
	}
	e.write("stop", "now")
	if first.wantExit(76); !strings.Contains(first.err.String(), "tables were dropped") {
		t.Errorf("the first run printed %q", first.err)
	}
	second.wantExit(0)
}
