//go:build linux || darwin || freebsd

package database

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filelock"
)

func TestCloseDuringAnotherOpenIsNoReplacement(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, completes := range []bool{true, false} {
		dir := emptyDatabase(t)
		first, err := Open(t.Context(), dir, nil)
		check(err)
		opening, err := acquireGuard(first.path, first.files[0])
		check(err)
		// The guard has these locks only on Linux.
		check(lockRange(opening.main, filelock.Unlocked, mainInUse))
		check(lockRange(opening.index, filelock.Unlocked, indexInUse))
		check(first.Close(t.Context()))
		if completes {
			second, err := Open(t.Context(), dir, nil)
			check(err)
			check(second.Close(t.Context()))
		}
		check(opening.release(false, func() error { return nil }))
		if _, err := os.Stat(first.path + "-wal"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a connection still has the log open: Stat returned %v", err)
		}
	}
}
