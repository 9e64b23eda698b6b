package main

import (
	"slices"
	"strings"
)

// mutant is a plausible bug. Its edits quote the source exactly, so that an outdated
// mutant is detected.
type mutant struct {
	name     string
	caughtBy test
	edits    []edit
}

// test identifies a gate test by its package's directory and its name, which may be that of a
// subtest. Choose one that fails on every run, preferably without waiting for a timeout.
type test struct{ dir, name string }

// function returns the name of the function that contains the test.
func (t test) function() string {
	name, _, _ := strings.Cut(t.name, "/")
	return name
}

// edit replaces text in a file, whose path is relative to the module root.
type edit struct{ file, old, new string }

const (
	engine       = "internal/engine/"
	apiTests     = "test/api/"
	redisScripts = "store/redisstore/internal/script/"
	redisQueue   = "store/redisstore/internal/queue/"
	transport    = "store/redisstore/internal/transport/"
	redisTests   = "store/redisstore/integration/"
	sqlite       = "store/sqlitestore/"
	sqlstore     = "store/internal/sqlstore/"
	postgres     = "store/postgresstore/"
	mysql        = "store/mysqlstore/"
	zookeeper    = "store/zkstore/"
	zkconn       = "store/zkstore/internal/zkconn/"
	etcd         = "store/etcdstore/"
	kv           = "store/kvstore/"
	records      = "internal/record/"
)

var mutants = slices.Concat(
	fenceMutants,
	engineMutants, pacerMutants, onceMutants, electionMutants, kvstoreMutants, sqliteMutants, redisMutants,
	redisSharedMutants, sqlMutants, zookeeperMutants, etcdMutants, promiseMutants, agentAndShardMutants, cronMutants,
	drillMutants,
)
