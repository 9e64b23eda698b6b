package integration_test

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/pgxfence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// Many create the table at once. Their rollbacks of a new row make InnoDB deadlock.
func TestSQLFirstUse(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		for round := range testutil.Rounds(t, 4, 40) {
			var wg sync.WaitGroup
			for range workers {
				wg.Go(func() {
					g, err := fence.NewSQL(t.Context(), d.DB, d.dialect, &fence.SQLOptions{Table: fmt.Sprint("t", round)})
					if err == nil {
						err = g.Do(t.Context(), token(1), func(*sql.Tx) error { return io.EOF })
					}
					equal(t, "the error", err, io.EOF)
				})
			}
			wg.Wait()
		}
	})
}

func TestSQLWithoutDDLRights(t *testing.T) {
	user := "u" + strings.ToLower(rand.Text())
	test := func(t *testing.T, admin, app database, table string) {
		o := &fence.SQLOptions{Table: table}
		for _, step := range []string{must(fence.Schema(app.dialect, table)), "GRANT SELECT, INSERT, UPDATE ON " + table + " TO " + user} {
			_, err := fence.NewSQL(t.Context(), app.DB, app.dialect, o)
			wantText(t, err, "SELECT, INSERT and UPDATE")
			must(admin.Exec(step))
		}
		want(t, pass(app.guard(t, o), token(2)), nil)
		want(t, pass(app.guard(t, o), token(1)), fence.ErrStale)
		want(t, passReader(app.guard(t, o), token(3)), nil)
	}
	login := func(adminURL string) string {
		u := must(url.Parse(adminURL))
		u.User = url.User(user)
		return u.String()
	}
	t.Run("postgres", func(t *testing.T) {
		s := pgtest.Shared(t)
		s.Exec(t, fmt.Sprintf("CREATE USER %s; CREATE SCHEMA %[1]s; GRANT USAGE ON SCHEMA %[1]s TO %[1]s", user))
		test(t, openPostgres(t, s.AdminURL()), openPostgres(t, login(s.AdminURL())), user+".tokens")
	})
	t.Run("mysql", func(t *testing.T) {
		s := mysqltest.Shared(t)
		s.Exec(t, "CREATE USER "+user)
		s.Exec(t, "CREATE DATABASE "+user)
		test(t, openMySQL(t, s.AdminURL()), openMySQL(t, login(s.AdminURL())), user+".tokens")
	})
}

func TestSQLTable(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		g := d.guard(t, nil)
		want(t, pass(g, token(5)), nil)
		equal(t, "the stored token", d.number(t, "SELECT token FROM holdfast_fence WHERE name = 'a' AND read_token = 0"), 5)
		want(t, passReader(g, token(7)), nil)
		equal(t, "the reader's token", d.number(t, "SELECT read_token FROM holdfast_fence WHERE token = 5"), 7)
		want(t, pass(g, token(6)), fence.ErrStale)
		want(t, pass(g, token(8)), nil)

		want(t, pass(d.guard(t, &fence.SQLOptions{Table: "order"}), token(1)), nil)
		must(d.Exec("CREATE TABLE other (name TEXT)"))
		_, err := fence.NewSQL(t.Context(), d.DB, d.dialect, &fence.SQLOptions{Table: "other"})
		wantText(t, err, "needs the columns")
		for _, name := range []string{"a b", `a"`, "A", "a.b.c", strings.Repeat("a", 64)} {
			_, err = fence.NewSQL(t.Context(), d.DB, d.dialect, &fence.SQLOptions{Table: name})
			want(t, err, holdfast.ErrInvalid)
		}
		_, err = fence.NewSQL(t.Context(), d.DB, "oracle", nil)
		want(t, err, holdfast.ErrInvalid)
	})
}

func TestSQLTableInAnotherSchema(t *testing.T) {
	url := postgresURL(t)
	first, second := openPostgres(t, postgresURL(t)), openPostgres(t, url)
	pool := must(pgxpool.New(t.Context(), url))
	defer pool.Close()
	refused := func() {
		t.Helper()
		_, err := fence.NewSQL(t.Context(), second.DB, fence.Postgres, nil)
		wantText(t, err, "SCHEMA.holdfast_fence")
		_, err = pgxfence.New(t.Context(), pool, nil)
		wantText(t, err, "SCHEMA.holdfast_fence")
	}
	first.guard(t, nil)
	refused()
	first.guard(t, nil) // The refusal has created nothing.
	second.guard(t, &fence.SQLOptions{Table: pool.Config().ConnConfig.User + ".holdfast_fence"})
	refused()
}

func TestMySQLHandWrittenTable(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	for ending, problem := range map[string]string{
		")":                              "unique key",
		", KEY (name))":                  "unique key",
		", UNIQUE (name, token))":        "unique key",
		", UNIQUE (name(3)))":            "unique key",
		", UNIQUE (name)) ENGINE=MyISAM": "InnoDB",
		", UNIQUE (name), id SERIAL PRIMARY KEY)": "",
	} {
		must(d.Exec("CREATE TABLE holdfast_fence (name VARBINARY(200), token BIGINT, read_token BIGINT DEFAULT 0, uses BIGINT DEFAULT 0" + ending))
		if _, err := fence.NewSQL(t.Context(), d.DB, d.dialect, nil); problem == "" {
			want(t, err, nil)
		} else {
			wantText(t, err, problem)
		}
		must(d.Exec("DROP TABLE holdfast_fence"))
	}
}

func TestSQLRollsBack(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		g := d.guard(t, nil)
		want(t, pass(g, token(2)), nil)
		tx := must(d.Begin())
		want(t, g.Check(t.Context(), tx, token(1)), fence.ErrStale)
		want(t, tx.Commit(), sql.ErrTxDone)

		want(t, g.Do(t.Context(), token(3), func(*sql.Tx) error { return io.EOF }), io.EOF)
		equal(t, "the panic", recovered(func() {
			g.Do(t.Context(), token(3), func(*sql.Tx) error { panic("fn") })
		}), "fn")
		equal(t, "connections in use", d.Stats().InUse, 0)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		want(t, g.Do(ctx, token(3), func(*sql.Tx) error {
			cancel()
			testutil.Eventually(t, "the transaction has ended", func() bool { return d.Stats().InUse == 0 })
			return nil
		}), context.Canceled)
		want(t, pass(g, token(2)), nil)
	})
}

func TestRunKeepsTokenAfterFailure(t *testing.T) {
	test := func(t *testing.T, g fence.Guard) {
		want(t, g.Run(t.Context(), token(2), func() error { return io.EOF }), io.EOF)
		want(t, pass(g, token(1)), fence.ErrStale)
		equal(t, "the panic", recovered(func() { g.Run(t.Context(), token(3), func() error { panic("fn") }) }), "fn")
		want(t, pass(g, token(2)), fence.ErrStale)
	}
	test(t, new(fence.Memory))
	eachDatabase(t, func(t *testing.T, d database) { test(t, d.guard(t, nil)) })
}

// A handler keeps running after its client has gone, and must keep newer ones waiting.
func TestSQLRunOutlastsContext(t *testing.T) {
	d := openPostgres(t, postgresURL(t))
	first, second := d.guard(t, nil), d.guard(t, nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	waitCtx, stopWaiting := context.WithCancel(t.Context())
	defer stopWaiting()
	want(t, first.Run(ctx, token(1), func() error {
		cancel()
		done := make(chan error, 1)
		go func() { done <- second.Run(waitCtx, token(2), func() error { return errors.New("overlap") }) }()
		testutil.Eventually(t, "the newer call waits", func() bool {
			return len(done) > 0 || d.number(t, "SELECT count(*) FROM pg_stat_activity WHERE usename = user AND wait_event_type = 'Lock'") > 0
		})
		stopWaiting()
		want(t, testutil.Receive(t, "the newer call's result", done), context.Canceled)
		return nil
	}), nil)
}

// The server's timeout frees the row of a holder that pauses inside a transaction.
func TestSQLPausedInTransaction(t *testing.T) {
	d := openPostgres(t, postgresURL(t))
	g := d.guard(t, nil)
	wantText(t, g.Do(t.Context(), token(1), func(tx *sql.Tx) error {
		must(tx.Exec("SET LOCAL idle_in_transaction_session_timeout = 1"))
		want(t, pass(g, token(2)), nil)
		return nil
	}), "commit")
}

// A commit whose reply is lost is reported, and the work is not repeated.
func TestSQLLostCommitReply(t *testing.T) {
	test := func(t *testing.T, addr, url string, open func(*testing.T, string) database) {
		link, direct := servertest.NewLink(t, addr), open(t, url)
		g, calls, done := open(t, link.URL(url)).guard(t, nil), 0, make(chan error, 1)
		go func() {
			done <- g.Do(t.Context(), token(2), func(*sql.Tx) error {
				calls++
				link.DropReplies()
				return nil
			})
		}()
		testutil.Eventually(t, "the commit is applied", func() bool { return direct.number(t, "SELECT count(*) FROM holdfast_fence") == 1 })
		link.Reset()
		wantText(t, testutil.Receive(t, "the result of Do", done), "commit")
		equal(t, "calls", calls, 1)
		want(t, pass(direct.guard(t, nil), token(1)), fence.ErrStale)
	}
	t.Run("postgres", func(t *testing.T) { test(t, pgtest.Shared(t).Addr(), postgresURL(t), openPostgres) })
	t.Run("mysql", func(t *testing.T) { test(t, mysqltest.Shared(t).Addr(), mysqltest.Shared(t).URL(t), openMySQL) })
}

func recovered(f func()) (value any) {
	defer func() { value = recover() }()
	f()
	return nil
}

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want one with %q", err, text)
	}
}
