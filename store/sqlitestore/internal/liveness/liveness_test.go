//go:build linux || darwin || freebsd

package liveness

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Creating a liveness file is safe while other clients remove every unlocked one.
func TestLivenessRace(t *testing.T) {
	d := statedir.Dir{Path: t.TempDir()}
	ctx, cancel := context.WithCancel(t.Context())
	var sweepers sync.WaitGroup
	for range 4 {
		sweepers.Go(func() {
			for ctx.Err() == nil {
				for _, id := range Clients(d) {
					RemoveIfDead(d, id, func() error { return nil })
				}
			}
		})
	}
	var alive []*File
	for range testutil.Rounds(t, 50, 500) {
		l, err := Create(d)
		if err != nil {
			t.Fatal(err)
		}
		if alive = append(alive, l); len(alive) > 20 {
			alive[0].Discard()
			alive = alive[1:]
		}
		for _, l := range alive {
			if !isLinked(l.file) || IsDead(d, l.ID) {
				t.Fatal("a live client was treated as dead")
			}
		}
	}
	cancel()
	sweepers.Wait()
	for _, l := range alive {
		l.Discard()
	}
}

// The error is ErrUnavailable, because a retry recreates the directory.
func TestDirectoryRemovedDuringOpen(t *testing.T) {
	d := statedir.Dir{Path: t.TempDir()}
	if err := os.RemoveAll(d.Path); err != nil {
		t.Fatal(err)
	}
	_, live := Create(d)
	database := d.CreateDatabase()
	for _, err := range []error{statedir.WrapError(live), statedir.WrapError(database)} {
		if !errors.Is(err, driver.ErrUnavailable) || errors.Is(err, driver.ErrRefused) {
			t.Errorf("error = %v, want %v", err, driver.ErrUnavailable)
		}
	}
}
