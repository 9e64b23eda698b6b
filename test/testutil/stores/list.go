package stores

import (
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// SoakOnly names the stores that are in [All] only under the tag soak. The gate neither
// installs their servers nor links their clients into every test.
var SoakOnly = []string{"kubernetes", "s3", "mongodb"}

// all has a row for each store. Package register imports their packages.
var all = []Store{
	{
		Name: "sqlite", traits: Embedded | Handoff,
		start: func(tb testing.TB, _ string) Deployment { return Deployment{URL: "sqlite:" + tb.TempDir()} },
	},
	{Name: "redis", traits: Handoff, start: startRedis},
	{Name: "redlock", traits: Quorum, start: startRedlock},
	{
		Name: "postgres", traits: Polling,
		start: func(tb testing.TB, password string) Deployment {
			s := pgtest.Start(tb, pgtest.Options{Password: password})
			return Deployment{URL: s.URL(tb), Servers: []Server{s}, another: s.DatabaseURL}
		},
		share: func(tb testing.TB) string { return pgtest.Shared(tb).DatabaseURL(tb) },
	},
	{
		Name: "mysql", traits: Polling,
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, mysqltest.Start(tb, mysqltest.Options{Password: password}))
		},
		share: func(tb testing.TB) string { return mysqltest.Shared(tb).URL(tb) },
	},
	{
		Name: "zookeeper",
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, zktest.Start(tb, zktest.Options{Password: password}))
		},
		share: func(tb testing.TB) string { return zktest.Shared(tb).URL(tb) },
	},
	{
		Name: "etcd",
		start: func(tb testing.TB, password string) Deployment {
			return oneServer(tb, etcdtest.Start(tb, etcdtest.Options{Password: password}))
		},
		share: func(tb testing.TB) string { return etcdtest.Shared(tb).URL(tb) },
	},
}

type urlServer interface {
	Server
	URL(testing.TB) string
}

func oneServer(tb testing.TB, s urlServer) Deployment {
	return Deployment{URL: s.URL(tb), Servers: []Server{s}, another: s.URL}
}
