//go:build unix

package commands

import (
	"context"
	"database/sql"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

// A sale has a stock of five, for which twenty requests of ten buyers compete.
type sale struct {
	t  *testing.T
	db *sql.DB
}

// An execer is a database or a transaction.
type execer interface {
	Exec(statement string, args ...any) (sql.Result, error)
}

func (s sale) changes(db execer, statement string, args ...any) bool {
	result, err := db.Exec(statement, args...)
	if err != nil {
		s.t.Error(err)
		return false
	}
	n, _ := result.RowsAffected()
	return n == 1
}

func (s sale) wantSold(want int32, buy func(buyer int) bool) {
	var sold atomic.Int32
	var requests sync.WaitGroup
	for i := range 20 {
		requests.Go(func() {
			if buy(i / 2) {
				sold.Add(1)
			}
		})
	}
	if requests.Wait(); sold.Load() != want {
		s.t.Errorf("%d requests have succeeded, want %d", sold.Load(), want)
	}
}

func TestEachWayOfTheGuideSettlesTheSale(t *testing.T) {
	t.Parallel()
	statements := openPage(t, "guides/without-a-lock.md").blocks("sql")
	run := func(name string, test func(sale)) {
		t.Run(name, func(t *testing.T) {
			db, err := sql.Open("sqlite", filepath.Join(t.TempDir(), "db")+"?_pragma=busy_timeout(60000)&_pragma=synchronous(off)")
			servertest.Check(t, err)
			defer db.Close()
			_, err = db.Exec(statements[0] + "INSERT INTO items VALUES (1, 5, 1)")
			servertest.Check(t, err)
			test(sale{t, db})
		})
	}
	run("condition", func(s sale) { s.wantSold(5, func(int) bool { return s.changes(s.db, statements[1]) }) })
	run("version", func(s sale) {
		read, write, _ := strings.Cut(statements[2], "\n")
		s.wantSold(5, func(int) bool {
			for {
				var stock, version int
				if err := s.db.QueryRow(read).Scan(&stock, &version); err != nil || stock == 0 || s.t.Failed() {
					return false
				}
				if s.changes(s.db, write, sql.Named("new_stock", stock-1), sql.Named("version", version)) {
					return true
				}
			}
		})
	})
	run("key", func(s sale) {
		s.wantSold(5, func(buyer int) bool {
			tx, err := s.db.Begin()
			if err != nil {
				s.t.Error(err)
				return false
			}
			defer tx.Rollback()
			return s.changes(tx, statements[3], sql.Named("buyer", buyer)) && s.changes(tx, statements[1]) && tx.Commit() == nil
		})
		var buyers int
		servertest.Check(s.t, s.db.QueryRow("SELECT COUNT(DISTINCT buyer) FROM orders").Scan(&buyers))
		if buyers != 5 {
			s.t.Errorf("%d buyers have an order, want 5", buyers)
		}
	})
	run("lock", sellUnderLock)
}

func sellUnderLock(s sale) {
	ctx := s.t.Context()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	servertest.Check(s.t, err)
	defer locks.Close(ctx)
	guard, err := fence.NewSQL(ctx, s.db, fence.SQLite, nil)
	servertest.Check(s.t, err)
	s.wantSold(5, func(int) bool {
		var stock int
		sellOne := func(tx *sql.Tx) error {
			if err := tx.QueryRow("SELECT stock FROM items").Scan(&stock); err != nil || stock == 0 {
				return err
			}
			_, err := tx.Exec("UPDATE items SET stock = ?", stock-1)
			return err
		}
		err := locks.Do(ctx, "lock:item:1", func(ctx context.Context, lease *holdfast.Lease) error {
			return guard.Do(ctx, lease, sellOne) // reads the stock and writes it back, in one transaction
		})
		return err == nil && stock > 0
	})
}
