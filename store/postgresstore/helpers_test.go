package postgresstore

import (
	"context"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"net/url"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}

var check = servertest.Check

// A place is a role with a schema of its own, and so an empty set of locks.
type place struct {
	testing.TB
	role  string
	admin string // a URL for the test's own statements
	base  string // the URL for the store, without the table
}

func newPlace(tb testing.TB, s *pgtest.Server) place {
	base := s.URL(tb)
	u, err := url.Parse(base)
	check(tb, err)
	return place{TB: tb, role: u.User.Username(), admin: base, base: base}
}

func shared(tb testing.TB) place { return newPlace(tb, pgtest.Shared(tb)) }

func (p place) table() string { return p.role + ".holdfast_locks" }
func (p place) url() string   { return p.base + "&table=" + p.table() }

func (p place) via(addr string) place {
	p.base = servertest.WithAddr(p, p.base, addr)
	return p
}

func (p place) exec(statements string) string {
	p.Helper()
	return pgtest.Exec(p, p.admin, statements)
}

const lockRows = backendtest.LockRows

// endPause begins the life of the server without its pause.
func (p place) endPause() {
	check(p, p.open().Init(p.Context(), driver.InitOptions{}))
	p.exec("UPDATE " + p.table() + " SET granted_at = 'epoch' WHERE name = " + lifeName)
}

// await waits until a query returns true.
func (p place) await(query string) {
	p.Helper()
	conn := p.begin("ROLLBACK")
	defer conn.Close(p.Context())
	testutil.Eventually(p, query, func() (ok bool) {
		check(p, conn.QueryRow(p.Context(), query).Scan(&ok))
		return ok
	})
}

// begin runs statements in a transaction that stays open.
func (p place) begin(statements string) *pgx.Conn {
	conn, err := pgx.Connect(p.Context(), p.admin)
	check(p, err)
	p.Cleanup(func() { conn.Close(context.Background()) })
	_, err = conn.Exec(p.Context(), "BEGIN; "+statements)
	check(p, err)
	return conn
}

// A store has methods that fail the test.
type store struct {
	*locks.Store
	tb testing.TB
}

func (p place) adopt(s driver.Store, err error) store {
	p.Helper()
	check(p, err)
	p.Cleanup(func() { s.Close(context.Background()) })
	if !testutil.Soak { // The soak has an idle machine, and keeps the real limits.
		backendtest.AllowStalls(s.(*locks.Store))
	}
	return store{s.(*locks.Store), p.TB}
}

func openURL(tb testing.TB, url string) store {
	tb.Helper()
	return place{TB: tb}.adopt(openStore(url, &holdfast.Options{Timeout: testutil.Timeout}))
}

func (p place) open() store { return openURL(p.TB, p.url()) }

func (p place) options() *Options {
	return &Options{Table: p.table(), Client: holdfast.Options{Timeout: testutil.Timeout}}
}

// pool returns a pool of one connection.
func (p place) pool() *pgxpool.Pool {
	pool, err := pgxpool.New(context.Background(), p.base+"&pool_max_conns=1")
	check(p, err)
	p.Cleanup(pool.Close)
	return pool
}

// db returns a sql.DB of one connection.
func (p place) db(opaque bool) *sql.DB {
	config, err := pgx.ParseConfig(p.base)
	check(p, err)
	connector := stdlib.GetConnector(*config)
	if opaque {
		connector = opaqueConnector{connector}
	}
	db := sql.OpenDB(connector)
	db.SetMaxOpenConns(1)
	p.Cleanup(func() { db.Close() })
	return db
}

// opaqueConnector hides the pgx connection, as a tracing wrapper does.
type opaqueConnector struct{ sqldriver.Connector }

func (o opaqueConnector) Connect(ctx context.Context) (sqldriver.Conn, error) {
	c, err := o.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	type conn interface {
		sqldriver.Conn
		sqldriver.QueryerContext
		sqldriver.ExecerContext
		sqldriver.SessionResetter
	}
	return struct{ conn }{c.(conn)}, nil
}

// openers has each way in which a store gets its connections.
var openers = map[string]func(place) store{
	"url":     place.open,
	"pgxpool": func(p place) store { return p.adopt(NewStore(p.pool(), p.options())) },
	"sql":     func(p place) store { return p.adopt(NewStore(p.db(false), p.options())) },
	"opaque":  func(p place) store { return p.adopt(NewStore(p.db(true), p.options())) },
}

func forEachOpener(t *testing.T, f func(t *testing.T, open func(place) store)) {
	for name, open := range openers {
		t.Run(name, func(t *testing.T) { f(t, open) })
	}
}

func (p place) client() *holdfast.Client {
	c, err := holdfast.Open(p.Context(), p.url(), &p.options().Client)
	check(p, err)
	p.Cleanup(func() { c.Close(p.Context()) })
	return c
}

func request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New("test"), TTL: time.Hour}
}

func (s store) try(name string) error {
	_, err := s.Try(s.tb.Context(), request(name))
	return err
}

func (s store) acquire(name string) driver.Hold {
	s.tb.Helper()
	g, err := s.Try(s.tb.Context(), request(name))
	check(s.tb, err)
	return g.Hold
}

func (s store) busy(name string) *driver.Busy {
	s.tb.Helper()
	err := s.try(name)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		s.tb.Fatalf("Try(%q) returned %v, want Busy", name, err)
	}
	return b
}

func (s store) release(h driver.Hold) {
	s.tb.Helper()
	if r, err := s.Release(s.tb.Context(), h); !r.Freed {
		s.tb.Fatalf("Release(%q) returned %+v, %v", h.Name, r, err)
	}
}

func (s store) renew(hs ...driver.Hold) error {
	errs := make([]error, len(hs))
	s.Renew(s.tb.Context(), hs, func(i int, _ driver.Validity, err error) { errs[i] = err })
	return errors.Join(errs...)
}

func async(f func() error) <-chan error {
	c := make(chan error, 1)
	go func() { c <- f() }()
	return c
}

var wantError = testutil.WantError(secret)

const secret = "hunter2"
