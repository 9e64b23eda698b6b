package main

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

// A store is one of Holdfast's stores, as -stores measures it.
type store struct {
	name, title  string
	start        func(testing.TB) deployment
	baselines    []baseline
	openMeter    func(context.Context, *trial) (sqlMeter, error) // nil except for SQL servers
	jit          bool                                            // the server is slow until it has compiled its code
	ttlParameter string                                          // a URL parameter that must be set to the TTL
}

// A baseline is a contestant by which a store's target is defined.
type baseline struct {
	contestant
	target float64 // Holdfast's rate should be at least this multiple of the baseline's
}

// A deployment is a store's running servers.
type deployment struct {
	url     func(testing.TB) string // returns the URL for one trial
	admin   string                  // the URL of a SQL server's superuser
	version string
}

func stores() []store {
	return []store{
		{name: "sqlite", title: "SQLite", start: startSQLite},
		{name: "redis", title: "Redis", start: startRedis("redis", 1, "")},
		{name: "redlock", title: "Redlock, five servers", start: startRedis("redlock", 5, "?quarantine=off")},
		postgresStore(), mysqlStore(), zookeeperStore(), etcdStore(),
	}
}

func findStore(name string) (store, error) {
	return find(stores(), "store", name, func(s store) string { return s.name })
}

// contestants returns Holdfast on this store, which has the store's name, and the baselines.
func (s store) contestants() []contestant {
	// Waiters on some stores poll, so all stores get the same wide range of waits.
	all := []contestant{{name: s.name, workloads: "serial parallel handoff takeover", pollInterval: 250 * time.Millisecond, open: s.open}}
	if s.openMeter != nil {
		all[0].workloads += " held"
	}
	for _, b := range s.baselines {
		all[0].workloads += " " + b.workloads
		all = append(all, b.contestant)
	}
	return all
}

func (s store) open(ctx context.Context, set settings) (locker, error) {
	if s.ttlParameter != "" {
		set.URL += "?" + s.ttlParameter + "=" + set.TTL.String()
	}
	c, err := holdfast.Open(ctx, set.URL, nil)
	return &holdfastLocker{c, holdfast.MutexOptions{TTL: set.TTL}}, err
}

func startSQLite(testing.TB) deployment {
	return deployment{url: func(tb testing.TB) string { return "sqlite:" + servertest.Dir(tb) }}
}

func startRedis(scheme string, servers int, query string) func(testing.TB) deployment {
	return func(tb testing.TB) deployment {
		addrs, stop, err := startServers(workload{servers: servers})
		tb.Cleanup(stop)
		servertest.Check(tb, err)
		url := scheme + "://" + strings.Join(addrs, ",") + query
		return deployment{url: func(testing.TB) string { return url }, version: redisVersion()}
	}
}

// versionIn returns the first version number in a text.
func versionIn(text string) string { return regexp.MustCompile(`\d+(\.\d+)+`).FindString(text) }
