//go:build unix

package main

import (
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// storeURLs has, by name, functions that return the URL of an empty store.
type storeURLs map[string]func(testing.TB) string

var scriptStores = storeURLs{
	"postgres":  func(tb testing.TB) string { return pgtest.Shared(tb).DatabaseURL(tb) },
	"mysql":     func(tb testing.TB) string { return mysqltest.Shared(tb).URL(tb) },
	"zookeeper": func(tb testing.TB) string { return zktest.Shared(tb).URL(tb) },
	"etcd":      func(tb testing.TB) string { return etcdtest.Shared(tb).URL(tb) },
}

// handoffStores are the stores with direct and local hand-off.
var handoffStores = storeURLs{
	"sqlite": func(tb testing.TB) string { return "sqlite:" + tb.TempDir() },
	"redis":  func(tb testing.TB) string { return redistest.Start(tb, redistest.Spec{}).URL() },
}

// TestStoreScripts runs testdata/stores/*.txt on each store, with only the URL changed.
// The store's name is in $STORE, and is also a condition. SQLite and Redis have their own
// scripts in testdata, and share only those for the kinds other than the mutex. Those for
// --also, elect and latch also run on a quorum and, in the soak, on a cluster, which is slow
// to start.
func TestStoreScripts(t *testing.T) {
	const also, elect = "testdata/stores/also.txt", "testdata/stores/elect_every.txt"
	const latch = "testdata/stores/latch_handle.txt"
	for name, newURL := range scriptStores {
		runOnStore(t, name, newURL, scriptParams("testdata/stores"))
	}
	for name, newURL := range handoffStores {
		params := scriptParams("")
		params.Files = []string{"testdata/stores/readwrite.txt", "testdata/stores/semaphore.txt", also, elect, latch}
		runOnStore(t, name, newURL, params)
	}
	params := scriptParams("")
	params.Files = []string{also, elect, latch}
	runOnStore(t, "redlock", majorityURL, params)
	if testutil.Soak {
		runOnStore(t, "cluster", clusterURL, params)
	}
}

// majorityURL returns a quorum with one of three servers down, so that no result depends on
// which server replies first.
func majorityURL(tb testing.TB) string {
	a, b := redistest.Start(tb, redistest.Spec{}), redistest.Start(tb, redistest.Spec{})
	return "redlock://" + a.Addr() + "," + b.Addr() + "," + closedAddr(tb) + "?quarantine=off"
}

func clusterURL(tb testing.TB) string {
	return "redis+cluster://" + strings.Join(redistest.StartCluster(tb, redistest.Spec{}).Addrs(), ",")
}

func runOnStore(t *testing.T, name string, newURL func(testing.TB) string, params testscript.Params) {
	setUp := params.Setup
	params.Setup = func(e *testscript.Env) error {
		e.Setenv("STORE", name)
		e.Setenv("HOLDFAST_STORE", newURL(e.T().(testing.TB)))
		return setUp(e)
	}
	params.Condition = func(cond string) (bool, error) { return cond == name, nil }
	t.Run(name, func(t *testing.T) { testscript.Run(t, params) })
}
