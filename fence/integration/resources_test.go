package integration_test

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// A resource is a number behind a guard. It starts at 0.
type resource struct {
	// update reads the number and, unless f is nil, writes f's result, in one guarded
	// step. It is nil if the guard runs no Go code.
	update func(l fence.Lease, f func(int) int) (int, error)
	read   func(fence.Lease) (int, error)
	write  func(fence.Lease, int) error
	peek   func() int // reads without the guard

	// view reads the number in the reader's form. Unless during is nil, it calls it first,
	// inside the guard. A guard that runs no Go code ignores it.
	view func(l fence.Lease, during func()) (int, error)
}

func newResource(peek func() int, view func(fence.Lease, func()) (int, error), update func(fence.Lease, func(int) int) (int, error)) resource {
	return resource{
		peek:   peek,
		view:   view,
		update: update,
		read:   func(l fence.Lease) (int, error) { return update(l, nil) },
		write: func(l fence.Lease, n int) error {
			_, err := update(l, func(int) int { return n })
			return err
		},
	}
}

// eachResource runs test on every guard, database and isolation level.
func eachResource(t *testing.T, test func(*testing.T, resource)) {
	eachDatabase(t, func(t *testing.T, d database) {
		levels := []sql.IsolationLevel{sql.LevelReadUncommitted, sql.LevelReadCommitted, sql.LevelRepeatableRead, sql.LevelSerializable}
		if d.dialect == fence.SQLite {
			levels = []sql.IsolationLevel{sql.LevelDefault}
		}
		for _, level := range levels {
			t.Run(level.String(), func(t *testing.T) { test(t, sqlResource(t, d, level)) })
		}
		t.Run("Run", func(t *testing.T) {
			test(t, guardResource(t, d.guard(t, &fence.SQLOptions{Table: "run"})))
		})
		t.Run("HTTP", func(t *testing.T) { test(t, httpResource(t, d.guard(t, nil), d.guard(t, nil))) })
	})
	for _, level := range []pgx.TxIsoLevel{pgx.ReadCommitted, pgx.RepeatableRead, pgx.Serializable} {
		t.Run("pgx/"+string(level), func(t *testing.T) { test(t, pgxResource(t, level)) })
	}
	eachRedis(t, func(t *testing.T, rdb redis.UniversalClient) { test(t, redisResource(t, rdb)) })
	t.Run("memory/Run", func(t *testing.T) { test(t, guardResource(t, new(fence.Memory))) })
	t.Run("memory/HTTP", func(t *testing.T) { test(t, httpResource(t, new(fence.Memory))) })
}

type database struct {
	*sql.DB
	dialect fence.Dialect
}

func eachDatabase(t *testing.T, test func(*testing.T, database)) {
	t.Run("postgres", func(t *testing.T) { test(t, openPostgres(t, postgresURL(t))) })
	t.Run("mysql", func(t *testing.T) { test(t, openMySQL(t, mysqltest.Shared(t).URL(t))) })
	for _, mode := range []string{"delete", "wal"} {
		t.Run("sqlite-"+mode, func(t *testing.T) { test(t, openSQLite(t, mode)) })
	}
}

func openDB(t *testing.T, driver, source string) *sql.DB {
	db := must(sql.Open(driver, source))
	db.SetMaxIdleConns(workers)
	t.Cleanup(func() { db.Close() })
	return db
}

// postgresURL returns the URL of a role whose schema lasts for one test, because a guard
// refuses a table name that another schema has.
func postgresURL(t *testing.T) string {
	url := pgtest.Shared(t).URL(t)
	t.Cleanup(func() { pgtest.Exec(t, url, "DROP OWNED BY current_user") })
	return url
}

func openPostgres(t *testing.T, url string) database {
	return database{openDB(t, "pgx", url), fence.Postgres}
}

func openMySQL(t *testing.T, url string) database {
	return database{mysqltest.Open(t, url), fence.MySQL}
}

func openSQLite(t *testing.T, mode string) database {
	db := openDB(t, "sqlite", filepath.Join(t.TempDir(), "db")+"?_pragma=busy_timeout(60000)&_pragma=synchronous(off)")
	must(db.Exec("PRAGMA journal_mode = " + mode))
	return database{db, fence.SQLite}
}

func (d database) guard(t *testing.T, o *fence.SQLOptions) *fence.SQL {
	t.Helper()
	g, err := fence.NewSQL(t.Context(), d.DB, d.dialect, o)
	want(t, err, nil)
	return g
}

func (d database) number(t *testing.T, query string) (n int) {
	t.Helper()
	want(t, d.QueryRow(query).Scan(&n), nil)
	return n
}

func sqlResource(t *testing.T, d database, level sql.IsolationLevel) resource {
	table := fmt.Sprintf("data%d", level)
	must(d.Exec("CREATE TABLE " + table + " AS SELECT 0 AS n"))
	g := d.guard(t, &fence.SQLOptions{Table: table + "_fence", Isolation: level})
	peek := func() int { return d.number(t, "SELECT n FROM "+table) }
	view := func(l fence.Lease, during func()) (n int, err error) {
		err = g.RDo(t.Context(), l, func(tx *sql.Tx) error {
			call(during)
			return tx.QueryRow("SELECT n FROM " + table).Scan(&n)
		})
		return n, err
	}
	return newResource(peek, view, func(l fence.Lease, f func(int) int) (n int, err error) {
		err = g.Do(t.Context(), l, func(tx *sql.Tx) error {
			err := tx.QueryRow("SELECT n FROM " + table).Scan(&n)
			if err == nil && f != nil {
				_, err = tx.Exec(fmt.Sprintf("UPDATE %s SET n = %d", table, f(n)))
			}
			return err
		})
		return n, err
	})
}

func pgxResource(t *testing.T, level pgx.TxIsoLevel) resource {
	ctx := t.Context()
	pool := must(pgxpool.New(ctx, postgresURL(t)))
	t.Cleanup(pool.Close)
	must(pool.Exec(ctx, "CREATE TABLE data AS SELECT 0 AS n"))
	g := must(pgxfence.New(ctx, pool, &pgxfence.Options{Isolation: level}))
	peek := func() (n int) {
		want(t, pool.QueryRow(ctx, "SELECT n FROM data").Scan(&n), nil)
		return n
	}
	view := func(l fence.Lease, during func()) (n int, err error) {
		err = g.RDo(ctx, l, func(tx pgx.Tx) error {
			call(during)
			return tx.QueryRow(ctx, "SELECT n FROM data").Scan(&n)
		})
		return n, err
	}
	return newResource(peek, view, func(l fence.Lease, f func(int) int) (n int, err error) {
		err = g.Do(ctx, l, func(tx pgx.Tx) error {
			err := tx.QueryRow(ctx, "SELECT n FROM data WHERE current_setting('transaction_isolation') = $1", level).Scan(&n)
			if err == nil && f != nil {
				_, err = tx.Exec(ctx, "UPDATE data SET n = $1", f(n))
			}
			return err
		})
		return n, err
	})
}

func eachRedis(t *testing.T, test func(*testing.T, redis.UniversalClient)) {
	t.Run("redis", func(t *testing.T) {
		rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), ReadTimeout: -1})
		defer rdb.Close()
		test(t, rdb)
	})
	t.Run("cluster", func(t *testing.T) {
		rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs(), ReadTimeout: -1})
		defer rdb.Close()
		test(t, rdb)
	})
}

func redisResource(t *testing.T, rdb redis.UniversalClient) resource {
	ctx, key := t.Context(), rand.Text()
	want(t, rdb.Set(ctx, key, 0, 0).Err(), nil)
	return resource{
		read:  func(l fence.Lease) (int, error) { return redisfence.Do(ctx, rdb, l, "GET", key).Int() },
		write: func(l fence.Lease, n int) error { return redisfence.Do(ctx, rdb, l, "SET", key, n).Err() },
		view:  func(l fence.Lease, _ func()) (int, error) { return redisfence.RDo(ctx, rdb, l, "GET", key).Int() },
		peek:  func() int { return must(rdb.Get(ctx, key).Int()) },
	}
}

func guardResource(t *testing.T, g fence.Guard) resource {
	var value atomic.Int64
	peek := func() int { return int(value.Load()) }
	view := func(l fence.Lease, during func()) (n int, err error) {
		err = g.RRun(t.Context(), l, func() error {
			call(during)
			n = peek()
			return nil
		})
		return n, err
	}
	return newResource(peek, view, func(l fence.Lease, f func(int) int) (n int, err error) {
		err = g.Run(t.Context(), l, func() error {
			if n = peek(); f != nil {
				value.Store(int64(f(n)))
			}
			return nil
		})
		return n, err
	})
}

// httpResource has a replica for each guard, and sends requests to them in turn.
func httpResource(t *testing.T, guards ...fence.Guard) resource {
	var value, requests atomic.Int64
	app := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			value.Store(must(strconv.ParseInt(r.FormValue("n"), 10, 64)))
		}
		fmt.Fprint(w, value.Load())
	})
	var replicas []string
	for _, g := range guards {
		mux, lockName := http.NewServeMux(), func(r *http.Request) string { return r.FormValue("lock") }
		mux.Handle("/", fence.Handler(g, lockName, app))
		mux.Handle("REPORT /", fence.RHandler(g, lockName, app))
		s := httptest.NewServer(mux)
		t.Cleanup(s.Close)
		replicas = append(replicas, s.URL)
	}
	send := func(l fence.Lease, method string, n int) (int, error) {
		target := fmt.Sprintf("%s?n=%d", replicas[int(requests.Add(1))%len(replicas)], n)
		if l != nil {
			target += "&lock=" + url.QueryEscape(l.Name())
		}
		resp, err := fence.Client(nil, l).Do(must(http.NewRequest(method, target, nil)))
		if err != nil {
			return 0, err
		}
		defer resp.Body.Close()
		_, err = fmt.Fscan(resp.Body, &n)
		return n, err
	}
	return resource{
		read: func(l fence.Lease) (int, error) { return send(l, http.MethodGet, 0) },
		view: func(l fence.Lease, _ func()) (int, error) { return send(l, "REPORT", 0) },
		write: func(l fence.Lease, n int) error {
			_, err := send(l, http.MethodPut, n)
			return err
		},
		peek: func() int { return int(value.Load()) },
	}
}

func call(f func()) {
	if f != nil {
		f()
	}
}

// token returns a lease on the lock "a".
func token(n int64) fence.Lease { return fence.Token("a", n) }

// pass presents a lease to g.
func pass(g fence.Guard, l fence.Lease) error {
	return g.Run(context.Background(), l, func() error { return nil })
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func want(t *testing.T, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Fatalf("got error %v, want %v", err, target)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
