package mysqlstore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

var check = servertest.Check

// A fixture is a store with its backend.
type fixture struct {
	*locks.Store
	tb      testing.TB
	backend *backend
}

func newFixture(tb testing.TB, b *backend) *fixture {
	f := &fixture{b.store(), tb, b}
	f.Attach(driver.ClientInfo{PID: 1}, nil)
	tb.Cleanup(func() { f.Close(context.Background()) })
	return f
}

func newURL(tb testing.TB) string { return mysqltest.Shared(tb).URL(tb) }

func open(tb testing.TB, url string) *fixture {
	tb.Helper()
	b, err := openBackend(url, testutil.Timeout)
	check(tb, err)
	f := newFixture(tb, b)
	if !testutil.Soak { // The soak has an idle machine, and keeps the real limits.
		backendtest.AllowStalls(f.Store)
	}
	return f
}

// openDSN returns a store on an application's pool, whose DSN has the given parameters.
func openDSN(tb testing.TB, url, params string) *fixture {
	c := mysqltest.Config(tb, url)
	db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/%s?%s", c.User, c.Passwd, c.Addr, c.DBName, params))
	check(tb, err)
	tb.Cleanup(func() { db.Close() })
	return newFixture(tb, newBackend(db, table{name: sqlstore.DefaultTable}, testutil.Timeout))
}

func newClient(tb testing.TB, db *sql.DB) *holdfast.Client {
	c, err := New(db, &Options{Client: holdfast.Options{Timeout: testutil.Timeout}})
	check(tb, err)
	tb.Cleanup(func() { c.Close(tb.Context()) })
	return c
}

func request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: fmt.Sprint("client:", rand.Int64()), TTL: time.Hour}
}

func newOps(names ...string) (ops []*sqlstore.Op) {
	for _, name := range names {
		ops = append(ops, &sqlstore.Op{Name: name, Owner: request(name).Owner, TTL: time.Hour})
	}
	return ops
}

// again returns the operations without their results, and with another TTL.
func again(ops []*sqlstore.Op, ttl time.Duration) (fresh []*sqlstore.Op) {
	for _, op := range ops {
		fresh = append(fresh, &sqlstore.Op{Name: op.Name, Owner: op.Owner, TTL: ttl})
	}
	return fresh
}

func (f *fixture) init() *fixture {
	f.tb.Helper()
	check(f.tb, f.Init(f.tb.Context(), driver.InitOptions{}))
	return f
}

func (f *fixture) try(name string) error {
	_, err := f.Try(f.tb.Context(), request(name))
	return err
}

func (f *fixture) acquire(name string) driver.Hold {
	f.tb.Helper()
	g, err := f.Try(f.tb.Context(), request(name))
	check(f.tb, err)
	return g.Hold
}

func (f *fixture) renew(h driver.Hold) (err error) {
	f.Renew(f.tb.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}

func (f *fixture) release(h driver.Hold) driver.Released {
	f.tb.Helper()
	r, err := f.Release(f.tb.Context(), h)
	if err != nil || !r.Freed {
		f.tb.Fatalf("Release = %+v, %v, want Freed", r, err)
	}
	return r
}

func (f *fixture) wantHeld(name, owner string) {
	f.tb.Helper()
	err := f.try(name)
	if b, ok := errors.AsType[*driver.Busy](err); !ok || b.Owner != owner {
		f.tb.Fatalf("Try(%q) = %v, want it held by %s", name, err, owner)
	}
}

func (f *fixture) wantFinding(name string, want driver.Severity) {
	f.tb.Helper()
	findings, err := f.Diagnose(f.tb.Context())
	check(f.tb, err)
	for _, found := range findings {
		if found.Check == name && found.Severity == want {
			return
		}
	}
	f.tb.Errorf("check %s is not %v in %+v", name, want, findings)
}

var wantError = testutil.WantError("s3cret")

// wantApplied compares the results with a pattern of + and -.
func wantApplied(tb testing.TB, ops []*sqlstore.Op, pattern string) {
	tb.Helper()
	for i, op := range ops {
		if op.Applied != (pattern[i] == '+') {
			tb.Errorf("operation %d is %+v, want %c", i, *op, pattern[i])
		}
	}
}

// begin starts a transaction with one statement.
func begin(tb testing.TB, url, statement string) *sql.Tx {
	tx, err := mysqltest.Open(tb, url).BeginTx(tb.Context(), nil)
	check(tb, err)
	_, err = tx.Exec(statement)
	check(tb, err)
	return tx
}

// awaitStatement waits until a statement that is like pattern runs in the URL's database.
func awaitStatement(tb testing.TB, url, pattern string) {
	tb.Helper()
	testutil.Eventually(tb, pattern, func() bool {
		return mysqltest.Exec(tb, url, "SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND command <> 'Prepare' AND info LIKE '"+pattern+"'") != ""
	})
}

// background starts f, and returns a function that waits for its result.
func background(tb testing.TB, f func() error) func() error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return func() error { return testutil.Receive(tb, "a reply", done) }
}
