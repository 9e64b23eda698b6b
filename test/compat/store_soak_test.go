//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// withFeature returns the kinds that have f.
func withFeature(kinds []storeKind, f feature) []storeKind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k storeKind) bool { return !k.has(f) })
}

// url returns an empty store for a test that needs no access to its data. Such tests can share
// the servers that are slow to start.
func (k storeKind) url(t *testing.T) string {
	switch k.name {
	case "zookeeper":
		return zktest.Shared(t).URL(t) + "?timeout=1m&session_timeout=10m"
	case "etcd":
		return etcdtest.Shared(t).URL(t) + "?timeout=1m"
	}
	return k.start(t).url
}

func (s store) openSQLite(t *testing.T) *sqlitestore.Store {
	db, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: s.dir})
	must(t, err)
	t.Cleanup(func() { _ = db.Close(t.Context()) })
	return db
}

// checkRefused checks that c does not get the mutex job, on SQLite even after its cleanup.
func checkRefused(t *testing.T, s store, c cli) {
	t.Helper()
	c.run(t, 75, "run --no-wait job -- true")
	if s.dir != "" {
		s.execSQL(t, "UPDATE meta SET value = 0 WHERE key = 'swept'")
		c.run(t, 75, "run --no-wait job -- true")
	}
}
