package mysqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

func init() { holdfast.Register("mysql", Open) }

const (
	defaultTimeout = 3 * time.Second
	// maxIdleTime is below the idle limits of common load balancers, which drop
	// connections silently.
	maxIdleTime = time.Minute
)

// Options configure New. The zero value and nil select the defaults.
type Options struct {
	// Table is the lock table, as NAME or DATABASE.NAME. The default is holdfast_locks in
	// the connection's database. Clients exclude each other only if they use the same table.
	Table string

	// Client holds the options that all stores have.
	Client holdfast.Options
}

// New returns a lock client that uses db, whose driver must be go-sql-driver/mysql or a
// wrapper of it. It sends no request, and closing the client does not close db.
// Open one client, share it, and close it when done.
//
// Give it a sql.DB of its own, or use [Open]. The client borrows up to three connections,
// each for one statement, so locks are lost if the application keeps the whole pool busy
// for most of a TTL.
//
// The client never closes the connections of db. If a firewall drops them in silence, each idle one
// delays the client by about a second. A few make it late for a failover, and a dozen can cost a lock.
//
// The DSN must name a database and needs no particular parameters. Any character set, time zone,
// sql_mode or isolation level works.
func New(db *sql.DB, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(db, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// NewStore is like New, but returns the store, to be wrapped or passed to [holdfast.New].
func NewStore(db *sql.DB, o *Options) (driver.Store, error) {
	if db == nil {
		return nil, lockerr.Invalid("the database is nil")
	}
	o = cmp.Or(o, &Options{})
	t, err := parseTable(o.Table)
	if err != nil {
		return nil, err
	}
	return newBackend(db, t, o.Client.Timeout).store(), nil
}

// Open returns a client with its own connections to the database at url. Unless o.NoPing
// is set, it checks that the server responds and accepts writes. The context applies
// only to that check.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	opts := storeutil.ClientOptions(url, o)
	b, err := openBackend(url, opts.Timeout)
	if err != nil {
		return nil, err
	}
	opts.Timeout = b.timeout
	return storeutil.Open(ctx, b.store(), &opts)
}

func openBackend(url string, timeout time.Duration) (*backend, error) {
	cfg, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	cfg.timeout = cmp.Or(timeout, cfg.timeout, defaultTimeout)
	c, err := newConnector(cfg)
	if err != nil {
		return nil, err
	}
	b := newBackend(sql.OpenDB(c), cfg.table, cfg.timeout)
	b.connector, b.owned, c.nodeQuery, c.cluster = c, true, b.statements["node"], &b.cluster
	b.db.SetMaxIdleConns(sqlstore.MaxCalls)
	b.db.SetConnMaxIdleTime(maxIdleTime)
	return b, nil
}

func newBackend(db *sql.DB, t table, timeout time.Duration) *backend {
	return &backend{db: db, statements: loadStatements(t), table: t, timeout: cmp.Or(timeout, defaultTimeout)}
}

func (b *backend) store() *locks.Store {
	return locks.New(b, driver.Profile{
		Name: "mysql", MinTTL: 100 * time.Millisecond, Unit: time.Microsecond, Clock: driver.WallClock,
		Weak: []driver.Weakness{driver.LosesOnFailover, driver.ClockStep, driver.LateDuplicates, driver.TokenNeedsClock},
	})
}
