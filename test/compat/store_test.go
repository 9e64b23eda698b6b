//go:build linux || darwin || freebsd

package compat

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	_ "github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// A storeKind is a store configuration with a stored format of its own.
type storeKind struct {
	name  string
	added version
	start func(*testing.T) store
	lacks string // features, separated by spaces
}

// A feature is something that not every store has.
type feature string

const (
	readWrite    feature = "read-write"
	semaphores   feature = "semaphores"
	queues       feature = "queues"
	records      feature = "records" // of runs per period and latches
	handles      feature = "handles"
	localHandoff feature = "local-handoff"
	revokeNotice feature = "revoke-notice" // without it, a holder learns of a revocation when it renews
)

func (k storeKind) has(f feature) bool { return !slices.Contains(strings.Fields(k.lacks), string(f)) }

// longTTL is the longest TTL allowed. It outlasts any machine's uptime, against
// which SQLite measures expiry.
const longTTL = 10 * 365 * 24 * time.Hour

const quorumLacks = "read-write semaphores queues records handles local-handoff"

var (
	sqliteKind = storeKind{"sqlite", v010, startSQLite, ""}
	hashKind   = storeKind{"redis-hash", v010, startRedis(1, ""), ""}
	// Without peers=none, waiters poll and would not depend on the channel's name.
	stringKind = storeKind{"redis-string", v010, startRedis(1, "&layout=string&peers=none"), "read-write"}
	// Once counters may have expired, a node falls back on its highest token, which
	// would hide an ignored counter. token_ttl=0 prevents that.
	quorumKind   = storeKind{"quorum", v010, startRedis(3, "&token_ttl=0&max_ttl="+longTTL.String()), quorumLacks}
	etcdKind     = storeKind{"etcd", v020, startEtcd, "local-handoff revoke-notice"}
	postgresKind = storeKind{"postgres", v020, startPostgres, "revoke-notice"}

	// The soak adds the stores on conditional writes.
	storeKinds = []storeKind{
		sqliteKind, hashKind, stringKind, quorumKind,
		// Here counters expire, and the nodes keep marks for groups of names.
		{"quorum-marks", v020, startRedis(3, "&max_ttl="+longTTL.String()), quorumLacks},
		postgresKind,
		{"mysql", v020, startMySQL, "revoke-notice"},
		{"zookeeper", v020, startZooKeeper, "handles local-handoff"},
		etcdKind,
	}
)

func TestEveryStoreHasAFormat(t *testing.T) {
	storeOf := map[string]string{hashKind.name: "redis", quorumKind.name: "redlock"}
	var names []string
	for _, k := range storeKinds {
		names = append(names, cmp.Or(storeOf[k.name], k.name))
	}
	stores.CheckCovered(t, names, nil)
}

// kindsOf returns the stores that v has.
func kindsOf(v version) []storeKind {
	return slices.DeleteFunc(slices.Clone(storeKinds), func(k storeKind) bool { return !v.has(k.added) })
}

// A store is an empty directory, database or set of servers for one test.
type store struct {
	format
	url     string
	base    int64               // tokenBase, or revisionBase if the server's revisions are the tokens
	dir     string              // for SQLite
	servers []*redistest.Server // for Redis
	restart func()              // for etcd
	fence   resource            // where package fence keeps tokens; zero if it has no guard for this server
}

const (
	// tokenBase is the year 2223 in microseconds. The fixtures' tokens are above it,
	// so a token that is derived from the clock alone is too small.
	tokenBase int64 = 8e15
	// revisionBase is above any revision of a server that has just started.
	revisionBase int64 = 100
)

// A format reads and writes a store's data without Holdfast's code.
type format interface {
	// raiseFloor makes the tokens of all names exceed the store's base.
	raiseFloor(t *testing.T)
	// raiseCounter sets the latest token of a name that was used, if the store keeps one.
	raiseCounter(t *testing.T, name string, token int64)
	// dump adds the data to f, or writes it to files beside f.
	dump(t *testing.T, f *fixture)
	// restore fills an empty store, as if no time had passed since the dump.
	restore(t *testing.T, f fixture)
	// resume makes it look as if the machine, the servers and the clients had never stopped.
	resume(t *testing.T, f fixture)
}

func open(t *testing.T, url string, o holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, &o)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close(context.Background())) })
	return c
}
