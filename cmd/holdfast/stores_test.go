//go:build unix

package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// TestStoreScripts runs testdata/stores/*.txt on each store, with only the URL changed.
// SQLite and Redis have their own scripts in testdata, and share only those for the kinds
// other than the mutex. Those for --also, elect and latch also run on a quorum and, in the
// soak, on a cluster, which is slow to start.
func TestStoreScripts(t *testing.T) {
	common := []string{"testdata/stores/also.txt", "testdata/stores/elect_every.txt", "testdata/stores/epoch.txt", "testdata/stores/latch_handle.txt"}
	kinds := append([]string{"testdata/stores/readwrite.txt", "testdata/stores/semaphore.txt"}, common...)
	for _, s := range stores.All() {
		switch {
		case s.Name == "sqlite" || s.Name == "redis":
			runOnStore(t, s, scriptFiles(kinds...))
		case s.Has(stores.Quorum):
			runOnStore(t, s, scriptFiles(common...))
		default:
			runOnStore(t, s, scriptParams("testdata/stores"))
		}
	}
	if testutil.Soak {
		runOnStore(t, stores.RedisCluster, scriptFiles(common...))
	}
}

func scriptFiles(files ...string) testscript.Params {
	params := scriptParams("")
	params.Files = files
	return params
}

// majorityURL returns a quorum with one of three servers down, so that no result depends on
// which server replies first.
func majorityURL(tb testing.TB) string {
	a, b := redistest.Start(tb, redistest.Spec{}), redistest.Start(tb, redistest.Spec{})
	return "redlock://" + a.Addr() + "," + b.Addr() + "," + clitest.ClosedAddr(tb) + "?quarantine=off"
}

// runOnStore runs each script on an empty store. The store's name is in $STORE, and is also
// a condition.
func runOnStore(t *testing.T, s stores.Store, params testscript.Params) {
	newURL := s.URL
	if s.Name == "redlock" {
		newURL = majorityURL
	}
	setUp := params.Setup
	params.Setup = func(e *testscript.Env) error {
		err := setUp(e)
		e.Setenv("STORE", s.Name)
		e.Setenv("HOLDFAST_STORE", newURL(e.T().(testing.TB)))
		return err
	}
	params.Condition = func(cond string) (bool, error) { return cond == s.Name, nil }
	t.Run(s.Name, func(t *testing.T) { testscript.Run(t, params) })
}
