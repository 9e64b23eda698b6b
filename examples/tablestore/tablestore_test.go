package tablestore_test

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/examples/tablestore"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

func newDatabase(tb testing.TB) *sql.DB {
	db, err := sql.Open("sqlite", filepath.Join(tb.TempDir(), "locks.db")+"?_pragma=synchronous(off)&_pragma=busy_timeout(5000)")
	if err == nil {
		tb.Cleanup(func() { db.Close() })
		db.SetMaxOpenConns(1)
		_, err = db.Exec(tablestore.Schema)
	}
	if err != nil {
		tb.Fatal(err)
	}
	return db
}

func TestHeldLockIsRefusedAndListed(t *testing.T) {
	db := newDatabase(t)
	store := kvstore.New(tablestore.Backend{DB: db}, nil)
	client, err := holdfast.New(store, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close(t.Context())
	err = client.Do(t.Context(), "report", func(context.Context, *holdfast.Lease) error {
		if holders, err := client.Holders(t.Context()); len(holders) != 1 {
			t.Errorf("Holders returned %v, %v", holders, err)
		}
		_, err := client.RWMutex("report", nil).TryRLock(t.Context())
		return err
	})
	if !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("a second call returned %v", err)
	}
}
