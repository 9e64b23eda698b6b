//go:build linux || darwin || freebsd

package database

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// emptyDatabase returns a directory with an empty database file.
func emptyDatabase(t *testing.T) statedir.Dir {
	t.Helper()
	dir := statedir.Dir{Path: t.TempDir()}
	if err := dir.CreateDatabase(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Open closes the database if setup times out on another process's lock.
func TestFailedOpenClosesDatabase(t *testing.T) {
	dir := emptyDatabase(t)
	db, err := sql.Open("sqlite", "file:"+dir.DatabasePath()+"?_txlock=immediate")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	tx, err := db.Begin()
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	before := goleak.IgnoreCurrent()
	for range 20 {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
		if _, err := Open(ctx, dir, nil); !errors.Is(err, driver.ErrUnavailable) {
			t.Errorf("Open = %v, want %v", err, driver.ErrUnavailable)
		}
		cancel()
	}
	if err := goleak.Find(before); err != nil {
		t.Error(err)
	}
}
