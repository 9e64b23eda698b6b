package sqlitestore

import (
	"context"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// pingName is longer than any lock's name, so it needs at least as much space.
var pingName = strings.Repeat("-", driver.MaxNameBytes+1)

// Ping implements driver.Store. It opens the directory, and commits a transaction that
// inserts and deletes a hold.
func (s *Store) Ping(ctx context.Context) error {
	before := s.current.Load()
	return database.BusyLimit.Do(ctx, func(ctx context.Context) error {
		return s.withDB(ctx, func(odb *openDB) error {
			if odb != before {
				return nil // opening the database includes the test
			}
			return odb.db.Write(ctx, odb.testWrite)
		})
	})
}

func (odb *openDB) testWrite(q *database.Queries) error {
	if err := q.Exec("insert_hold", pingName, "", driver.Mutex, 0, odb.liveness.ID, "", 0, 0, 0); err != nil {
		return err
	}
	return q.Exec("delete_mutex", pingName, "")
}
