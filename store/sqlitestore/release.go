package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	var r driver.Released
	err := s.withSession(ctx, func(sess *session) (err error) {
		sess.notifier.cancelStart(h.Owner)
		r, err = sess.release(ctx, h)
		return err
	})
	return r, err
}

func (sess *session) release(ctx context.Context, x driver.Hold) (driver.Released, error) {
	var r driver.Released
	var waiting []string
	err := sess.db.write(ctx, func(q *queries) error {
		n, err := q.lookup(x.Name)
		if err != nil {
			return err
		}
		r = driver.Released{Token: n.last}
		if n.hold.owner == x.Owner && n.hold.state != tombstone && sess.remaining(x.Name, n.hold) > 0 {
			r.Freed = true
			err = sess.free(q, x.Name, x.Owner, x.Rest)
		}
		if err != nil {
			return err
		}
		waiting, err = sess.waiters(q, x.Name, r.Freed)
		return err
	})
	if err != nil {
		return driver.Released{}, err
	}
	if r.Freed && len(waiting) > 0 {
		sess.store.dir.touch(wakeFile(x.Name))
	}
	r.Waiters = sess.countOtherLive(waiting)
	return r, nil
}

// free deletes a hold, or turns it into a tombstone that lasts for minHold.
func (sess *session) free(q *queries, name, owner string, minHold time.Duration) error {
	if minHold > 0 {
		return q.exec("set_tombstone", name, owner, addSaturating(sess.clock.now(), minHold), int64(minHold))
	}
	return q.exec("delete_hold", name)
}

// waiters returns the clients that are waiting for name. If notify is set, it deletes
// their rows, and the caller must touch the wake file after the commit.
func (sess *session) waiters(q *queries, name string, notify bool) ([]string, error) {
	ids, err := q.strings("list_waiting_clients", name)
	if err != nil || len(ids) == 0 || !notify {
		return ids, err
	}
	return ids, q.exec("delete_lock_waiters", name)
}

// countOtherLive counts the clients in ids, except this one and dead ones.
func (sess *session) countOtherLive(ids []string) int {
	n := 0
	for _, id := range ids {
		if id != sess.liveness.id && !sess.store.dir.isDead(id) {
			n++
		}
	}
	return n
}
