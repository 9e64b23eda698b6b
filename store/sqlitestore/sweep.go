package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// sweepInterval is the minimum time between sweeps, across all clients. A sweep finds
// dead clients whose locks are never requested again.
const sweepInterval = time.Hour

// removeIfDead deletes a dead client's rows and liveness file, and reports whether it
// did. It does not wake waiters, because the kernel notified them when the client
// died.
func (odb *openDB) removeIfDead(ctx context.Context, id string) bool {
	if id == "" || id == odb.liveness.ID {
		return false
	}
	return liveness.RemoveIfDead(odb.store.dir, id, func() error {
		err := odb.unregister(ctx, id)
		if err == nil {
			pipe.Remove(odb.store.dir, id)
		}
		return err
	})
}

func (odb *openDB) unregister(ctx context.Context, ids ...string) error {
	return odb.db.Write(ctx, func(q *database.Queries) error {
		for _, id := range ids {
			if err := q.Exec("delete_client", id); err != nil {
				return err
			}
		}
		return nil
	})
}

// claimSweep reports whether this client should sweep, because none has within
// sweepInterval.
func claimSweep(q *database.Queries) (bool, error) {
	now := time.Now()
	claimed, err := q.ExecCount("claim_sweep", now.Add(-sweepInterval).Unix(), now.Unix())
	return claimed > 0, err
}

// sweep removes dead clients, closed clients, and expired holds and values. Errors are
// ignored.
func (odb *openDB) sweep(ctx context.Context) {
	var idle []string
	err := odb.db.Write(ctx, func(q *database.Queries) (err error) {
		if err := q.Exec("purge_holds", odb.clock.Boot, odb.clock.Now(), time.Now().UnixMilli()); err != nil {
			return err
		}
		if err := q.Exec("purge_shares", odb.clock.Boot, odb.clock.Now()); err != nil {
			return err
		}
		if err := purgeValues(q, newStamp(odb.clock), purgePerSweep); err != nil {
			return err
		}
		idle, err = q.Strings("list_idle_clients")
		return err
	})
	if err != nil {
		return
	}
	dir := odb.store.dir
	for _, id := range liveness.Clients(dir) {
		if ctx.Err() == nil {
			odb.removeIfDead(ctx, id)
		}
	}
	if closed := liveness.Closed(dir, idle); odb.unregister(ctx, closed...) == nil {
		for _, id := range closed {
			liveness.RemoveProxy(dir, id)
		}
	}
	for _, id := range liveness.Closed(dir, pipe.Clients(dir)) { // A killed proxy leaves its pipe.
		pipe.Remove(dir, id)
	}
}
