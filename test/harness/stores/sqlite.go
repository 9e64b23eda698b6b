package stores

import (
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var sqlite = Store{
	Name: "sqlite", traits: Embedded | Handoff,
	Bounds: Bounds{DeadWaiter: 8 * time.Second, IdleGoroutines: 3},

	start:  func(tb testing.TB, _ Options) Deployment { return Deployment{URL: "sqlite:" + tb.TempDir()} },
	erase:  removeDirectory,
	faults: stalls(single).with(faults{EmptyRestart: Trial{Loses: true}.on(single, removeDirectory)}),
	lacks: because(map[string][]Fault{
		"the store uses no network":        {Network, Cut},
		"the store never asks for a retry": {Throttling, Refusal},
		"the store has no server":          append([]Fault{Restart}, ofRealServers...),
	}),
}

// removeDirectory moves it away, because clients would create files in it during a deletion.
func removeDirectory(tb testing.TB, d Deployment) {
	servertest.Check(tb, os.Rename(parse(tb, d).Path, tb.TempDir()+"/removed"))
}

// BlockWrites acts like a process that is inside a write to an embedded store, which blocks all
// others. A test calls it before it pauses a client, so that the client is not inside a write.
// It does nothing to other stores.
func (d Deployment) BlockWrites(tb testing.TB) (unblock func()) {
	if !d.Store.Has(Embedded) {
		return func() {}
	}
	path := filepath.Join(parse(tb, d).Path, "locks.db")
	db, err := sql.Open("sqlite", "file:"+path+"?_txlock=immediate&_pragma=busy_timeout(60000)")
	servertest.Check(tb, err)
	tx, err := db.Begin()
	servertest.Check(tb, err)
	unlock := lockWriters(tb, path)
	return func() { servertest.Check(tb, errors.Join(tx.Rollback(), db.Close(), unlock())) }
}
