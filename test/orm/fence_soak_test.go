//go:build soak

package orm

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// A database has a guard, an empty table seats, and a table event with one row.
type database struct {
	*sql.DB
	dialect fence.Dialect
	guard   *fence.SQL
}

// Snapshot isolation is the default in recent versions of MariaDB.
var snapshotIsolationServer = servertest.Once(func(tb testing.TB) *mysqltest.Server {
	return mysqltest.Start(tb, mysqltest.Options{Settings: []string{"innodb-snapshot-isolation=ON"}})
})

var allServers = []string{"postgres", "mysql", "snapshot-isolation"}

func openDatabase(t *testing.T, server string) database {
	d := database{dialect: fence.MySQL}
	switch server {
	case "postgres":
		d = database{DB: must(sql.Open("pgx", pgtest.Shared(t).DatabaseURL(t))), dialect: fence.Postgres}
		t.Cleanup(func() { d.Close() })
	case "mysql":
		d.DB = mysqltest.Open(t, mysqltest.Shared(t).URL(t))
	case "snapshot-isolation":
		if !mysqltest.Shared(t).MariaDB() {
			t.Skip("not applicable: MySQL has no such setting")
		}
		d.DB = mysqltest.Open(t, snapshotIsolationServer(t).URL(t))
	}
	must(d.Exec("CREATE TABLE seats (id SERIAL PRIMARY KEY, number INTEGER)"))
	must(d.Exec("CREATE TABLE event AS SELECT 0 AS n"))
	d.guard = must(fence.NewSQL(t.Context(), d.DB, d.dialect, nil))
	return d
}

func (d database) wantSeats(t *testing.T, want int) {
	t.Helper()
	var got int
	servertest.Check(t, d.QueryRow("SELECT COUNT(DISTINCT number) FROM seats").Scan(&got))
	if got != want {
		t.Errorf("got %d different seats, want %d", got, want)
	}
}

func eachLibrary(t *testing.T, servers []string, test func(*testing.T, database, library)) {
	for _, server := range servers {
		for name, open := range libraries {
			t.Run(server+"/"+name, func(t *testing.T) {
				d := openDatabase(t, server)
				test(t, d, open(d))
			})
		}
	}
}

func takeSeat(tx transaction) error {
	n, err := tx.count()
	if err != nil {
		return err
	}
	return tx.insert(n + 1)
}

func TestLibraryReportsTheFencesError(t *testing.T) {
	eachLibrary(t, allServers, func(t *testing.T, d database, l library) {
		ctx := t.Context()
		write := func(lease fence.Lease) error {
			return l.transact(ctx, func(tx transaction) error {
				if err := d.guard.CheckTx(ctx, tx.value, lease); err != nil {
					return err
				}
				return takeSeat(tx)
			})
		}
		read := func(lease fence.Lease) error {
			return l.transact(ctx, func(tx transaction) error {
				if err := d.guard.RCheckTx(ctx, tx.value, lease); err != nil {
					return err
				}
				return errorOf(tx.count())
			})
		}
		token := func(n int64) fence.Lease { return fence.Token("it's $1 or ?", 1<<60+n) }
		testutil.WantIs(t, "a writer", write(token(2)), nil)
		testutil.WantIs(t, "an earlier writer", write(token(1)), fence.ErrStale)
		testutil.WantIs(t, "a reader", read(token(4)), nil)
		testutil.WantIs(t, "an earlier reader", read(token(3)), nil)
		testutil.WantIs(t, "a reader before the writer", read(token(1)), fence.ErrStale)
		testutil.WantIs(t, "a writer before the readers", write(token(2)), fence.ErrStale)
		testutil.WantIs(t, "a later writer", write(token(5)), nil)
		testutil.WantIs(t, "no transaction", d.guard.CheckTx(ctx, l.pool, token(9)), holdfast.ErrInvalid)
		testutil.WantIs(t, "the same writer", write(token(5)), nil)
		d.wantSeats(t, 3)
	})
}

func TestNothingCommitsAfterAnIgnoredError(t *testing.T) {
	eachLibrary(t, allServers, func(t *testing.T, d database, l library) {
		ctx, locks := t.Context(), must(memstore.New(nil, nil))
		defer locks.Close(ctx)
		d.SetMaxOpenConns(1)
		ended := must(locks.Mutex("ended", nil).Lock(ctx))
		servertest.Check(t, ended.Unlock())
		servertest.Check(t, d.guard.Do(ctx, fence.Token("stale", 2), func(*sql.Tx) error { return nil }))
		permit := must(locks.Semaphore("permit", 2, nil).Acquire(ctx, 1))
		defer permit.Unlock()
		for want, lease := range map[error]fence.Lease{
			fence.ErrStale:      fence.Token("stale", 1),
			holdfast.ErrNotHeld: ended,
			holdfast.ErrInvalid: permit,
		} {
			careless := func(tx transaction) error {
				servertest.Check(t, d.guard.CheckTx(ctx, tx.value, fence.Token("first", 1)))
				servertest.Check(t, tx.insert(1))
				testutil.WantIs(t, lease.Name(), d.guard.CheckTx(ctx, tx.value, lease), want)
				if tx.insert(2) == nil {
					t.Errorf("%s: a write after the error has succeeded", lease.Name())
				}
				return nil
			}
			l.transact(ctx, careless)
			l.transact(ctx, func(tx transaction) error {
				if tx.nest != nil {
					servertest.Check(t, d.guard.CheckTx(ctx, tx.value, fence.Token("first", 1)))
					servertest.Check(t, tx.insert(3))
					tx.nest(careless)
					tx.insert(4)
				}
				return nil
			})
		}
		d.wantSeats(t, 0)
		testutil.WantIs(t, "the connection's next transaction", l.transact(ctx, takeSeat), nil)
		d.wantSeats(t, 1)
	})
}

// The program is correct without a fence, because it reads only once it has the event's row.
func TestFencesChangeNoResult(t *testing.T) {
	eachLibrary(t, allServers, func(t *testing.T, d database, l library) {
		book := func(ctx context.Context, worker int, round int64) error {
			own, fresh := fence.Token(fmt.Sprint(worker), round), fence.Token(fmt.Sprint(worker, round), 1)
			rest := func(tx transaction) error {
				if err := d.guard.CheckTx(ctx, tx.value, fresh); err != nil {
					return err
				}
				return errors.Join(tx.exec("UPDATE event SET n = n + 1"), takeSeat(tx))
			}
			return l.transact(ctx, func(tx transaction) error {
				if err := d.guard.CheckTx(ctx, tx.value, own); err != nil {
					return err
				}
				if tx.nest != nil && round%2 == 0 {
					return tx.nest(rest)
				}
				return rest(tx)
			})
		}
		var wg sync.WaitGroup
		for worker := range 4 {
			wg.Go(func() {
				for round := range int64(25) {
					testutil.WantIs(t, "a booking", book(t.Context(), worker, round+1), nil)
				}
			})
		}
		wg.Wait()
		d.wantSeats(t, 100)
	})
}

func TestMySQLRefusesALateFenceUnlessItIsRepeated(t *testing.T) {
	eachLibrary(t, []string{"mysql"}, func(t *testing.T, d database, l library) {
		ctx := t.Context()
		for second, want := range map[string]error{"a": nil, "b": holdfast.ErrInvalid} {
			testutil.WantIs(t, second, l.transact(ctx, func(tx transaction) error {
				servertest.Check(t, d.guard.CheckTx(ctx, tx.value, fence.Token("a", 1)))
				servertest.Check(t, takeSeat(tx))
				return d.guard.CheckTx(ctx, tx.value, fence.Token(second, 1))
			}), want)
		}
		d.wantSeats(t, 1)
	})
}

func TestPostgresLimitsTheWaitOfTheFenceAlone(t *testing.T) {
	eachLibrary(t, []string{"postgres"}, func(t *testing.T, d database, l library) {
		must(d.Exec("ALTER TABLE holdfast_fence ADD seen text DEFAULT current_setting('lock_timeout')"))
		servertest.Check(t, l.transact(t.Context(), func(tx transaction) error {
			servertest.Check(t, d.guard.CheckTx(t.Context(), tx.value, fence.Token("a", 1)))
			return tx.exec("UPDATE holdfast_fence SET seen = concat(seen, ' ', current_setting('lock_timeout'))")
		}))
		var seen string
		servertest.Check(t, d.QueryRow("SELECT seen FROM holdfast_fence").Scan(&seen))
		if seen != "50001ms 0" {
			t.Errorf("the timeouts of the fence and the program are %s", seen)
		}
	})
}

func TestGuideNamesTheTestedVersions(t *testing.T) {
	guide, goMod := string(must(os.ReadFile("../../docs/guides/fencing.md"))), string(must(os.ReadFile("go.mod")))
	for name, module := range map[string]string{
		"GORM": "gorm.io/gorm", "go-zero": "zeromicro/go-zero", "ent": "entgo.io/ent",
		"sqlx": "jmoiron/sqlx", "bun": "uptrace/bun", "pgx": "jackc/pgx/v5",
	} {
		version := regexp.MustCompile(module + ` v(\d+\.\d+)`).FindStringSubmatch(goMod)[1]
		if !strings.Contains(guide, "| "+name+" "+version) {
			t.Errorf("the guide has no row for %s %s", name, version)
		}
	}
}
