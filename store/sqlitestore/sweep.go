package sqlitestore

import (
	"context"
	"time"
)

// sweepInterval is the minimum time between sweeps, across all clients. A sweep finds
// dead clients whose locks are never requested again.
const sweepInterval = time.Hour

// removeIfDead deletes a dead client's rows and liveness file, and reports whether it
// did. It does not wake waiters, because the kernel notified them when the client
// died.
func (sess *session) removeIfDead(ctx context.Context, id string) bool {
	if id == "" || id == sess.liveness.id {
		return false
	}
	c := sess.store.dir.lockIfDead(id)
	if c == nil {
		return false
	}
	if sess.unregister(ctx, id) != nil {
		_ = c.file.Close()
		return false
	}
	sess.store.dir.removePipe(id)
	c.remove()
	return true
}

func (sess *session) unregister(ctx context.Context, ids ...string) error {
	return sess.db.write(ctx, func(q *queries) error {
		for _, id := range ids {
			if err := q.exec("delete_client", id); err != nil {
				return err
			}
		}
		return nil
	})
}

// claimSweep reports whether this client should sweep, because none has within
// sweepInterval.
func (q *queries) claimSweep() (bool, error) {
	now := time.Now()
	claimed, err := q.execCount("claim_sweep", now.Add(-sweepInterval).Unix(), now.Unix())
	return claimed > 0, err
}

// sweep removes dead clients, closed clients, and expired holds and values. Errors are
// ignored.
func (sess *session) sweep(ctx context.Context) {
	var idle []string
	err := sess.db.write(ctx, func(q *queries) (err error) {
		if err := q.exec("purge_holds", sess.clock.boot, sess.clock.now(), time.Now().UnixMilli()); err != nil {
			return err
		}
		if err := q.exec("purge_shares", sess.clock.boot, sess.clock.now()); err != nil {
			return err
		}
		if err := q.purgeValues(sess.clock.stamp(), purgePerSweep); err != nil {
			return err
		}
		idle, err = q.strings("list_idle_clients")
		return err
	})
	if err != nil {
		return
	}
	dir := sess.store.dir
	sess.removeDeadClients(ctx)
	_ = sess.unregister(ctx, dir.closedClients(idle)...)
	pipes, _ := dir.clientIDs(pipePrefix) // older clients leave the pipes of the dead
	for _, id := range dir.closedClients(pipes) {
		dir.removePipe(id)
	}
}

// removeDeadClients calls removeIfDead for every liveness file.
func (sess *session) removeDeadClients(ctx context.Context) {
	ids, err := sess.store.dir.clientIDs(livenessPrefix)
	if err != nil {
		return
	}
	for _, id := range ids {
		if ctx.Err() != nil {
			return
		}
		sess.removeIfDead(ctx, id)
	}
}
