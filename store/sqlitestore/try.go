package sqlitestore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// maxToken is the largest integer that JSON parsers in all languages represent
// exactly.
const maxToken = 1<<53 - 1

// idleRetention is how long a free name's token is kept. A purged name restarts above
// every purged token.
const idleRetention = 24 * time.Hour

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	if r.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: the sqlite store does not support %v locks", driver.ErrRefused, r.Kind)
	}
	var h hold
	var ttl time.Duration
	err := s.withSession(ctx, func(sess *session) (err error) {
		if h, ttl, err = sess.acquire(ctx, r); err == nil {
			sess.notifier.scheduleStart(r.Owner)
		}
		return err
	})
	if err != nil {
		return driver.Grant{}, err
	}
	return driver.Grant{
		Hold: driver.Hold{
			Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: h.token,
			TTL: r.TTL, NotAfter: r.NotAfter,
		},
		First: h.token, Last: h.token,
		Validity: driver.Validity{Sent: sent, TTL: ttl},
	}, nil
}

// busyError is a driver.Busy with the hold that caused it.
type busyError struct {
	driver.Busy
	hold hold
}

func (t *busyError) Unwrap() error { return &t.Busy }

// acquire calls try, and retries after removing a holder that has died.
func (sess *session) acquire(ctx context.Context, r driver.Request) (hold, time.Duration, error) {
	for {
		h, ttl, err := sess.try(ctx, r)
		var t *busyError
		if !errors.As(err, &t) {
			return h, ttl, err
		}
		if !sess.removeIfDead(ctx, t.hold.client) {
			return hold{}, 0, &t.Busy
		}
	}
}

// try makes one attempt and returns the hold and its remaining time.
func (sess *session) try(ctx context.Context, r driver.Request) (h hold, ttl time.Duration, err error) {
	err = sess.db.write(ctx, func(q *queries) error {
		if !r.NotAfter.IsZero() && time.Now().After(r.NotAfter) {
			return fmt.Errorf("%w %w: the request's deadline has passed", driver.ErrRefused, driver.ErrTemporary)
		}
		n, err := q.lookup(r.Name)
		if err != nil {
			return err
		}
		left := sess.remaining(r.Name, n.hold)
		now := sess.clock.now()
		switch {
		case left <= 0:
			h, err = sess.grant(q, r, n, now)
		case n.hold.kind != r.Kind:
			return driver.ErrKind
		case n.hold.owner == r.Owner && n.hold.state == held:
			h, err = sess.reacquire(q, r, n.hold, now)
		default:
			return newBusyError(n.hold, left)
		}
		ttl = time.Duration(h.expires - now)
		return err
	})
	return h, ttl, err
}

func newBusyError(h hold, left time.Duration) error {
	return &busyError{hold: h, Busy: driver.Busy{
		Owner: h.owner, Kind: h.kind, Left: left, Resting: h.state == tombstone, Seen: h.version(),
	}}
}

// reacquire extends the hold of an owner that already holds the lock.
func (sess *session) reacquire(q *queries, r driver.Request, h hold, now int64) (hold, error) {
	_, err := q.row("renew_hold", []any{r.Name, r.Owner, sess.clock.boot, now, addSaturating(now, r.TTL), int64(r.TTL)}, &h.expires)
	return h, err
}

// grant creates a hold for r, replacing any expired hold.
func (sess *session) grant(q *queries, r driver.Request, n lockRecord, now int64) (hold, error) {
	token, err := n.nextToken(r.Floor)
	if err != nil {
		return hold{}, err
	}
	if n.hold.owner != "" {
		if err := q.exec("delete_hold", r.Name); err != nil {
			return hold{}, err
		}
		sess.store.otherBoot.forget(r.Name)
	}
	h := hold{
		owner: r.Owner, kind: r.Kind, state: held, token: token, client: sess.liveness.id,
		boot: sess.clock.boot, expires: addSaturating(now, r.TTL), ttl: int64(r.TTL),
	}
	if err := q.exec("insert_hold", r.Name, h.owner, h.kind, h.token, h.client, h.boot, now, h.expires, h.ttl); err != nil {
		return hold{}, err
	}
	return h, q.saveToken(r.Name, n, token)
}

// lockRecord is the stored state of one lock name.
type lockRecord struct {
	last  int64 // the latest token; 0 for a new name
	floor int64 // a new name's tokens start above this
	hold  hold
}

func (q *queries) lookup(name string) (lockRecord, error) {
	var n lockRecord
	_, err := q.row("lookup", []any{name}, append([]any{&n.last, &n.floor}, n.hold.columns()...)...)
	return n, err
}

// nextToken returns the token for the next grant. A new name starts at the Unix time
// in microseconds, so that tokens keep increasing after the database is deleted.
func (n lockRecord) nextToken(floor int64) (int64, error) {
	last := max(n.last, floor)
	if n.last == 0 {
		last = max(last, n.floor, time.Now().UnixMicro()-1)
	}
	if last >= maxToken {
		return 0, fmt.Errorf("%w: token %d has reached the limit of %d; use another lock name", driver.ErrCorrupt, last, int64(maxToken))
	}
	return last + 1, nil
}

// saveToken stores a granted token. For a new name, it also purges a few idle names.
func (q *queries) saveToken(name string, n lockRecord, token int64) error {
	hour := time.Now().Unix() / 3600
	if err := q.exec("save_token", name, token, hour); err != nil || n.last != 0 {
		return err
	}
	floor := int64(0)
	err := q.each("purge_names", []any{hour - int64(idleRetention/time.Hour)}, func(row *sql.Rows) error {
		var t int64
		err := row.Scan(&t)
		floor = max(floor, t)
		return err
	})
	if err != nil || floor == 0 {
		return err
	}
	return q.exec("raise_floor", floor)
}
