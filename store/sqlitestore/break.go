package sqlitestore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
)

// Break implements driver.Store.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	err := s.withDB(ctx, func(odb *openDB) error {
		var holder string
		err := odb.change(ctx, database.Urgent, name, func(c *change) error {
			h, err := c.holdOf(owner)
			if err != nil {
				return err
			}
			if h.owner == "" || h.token != token {
				return driver.ErrGone
			}
			holder = h.client
			return c.revoke(h, now)
		})
		if err == nil && holder != "" {
			filewatch.Touch(s.dir, liveness.FileName(holder))
		}
		return err
	})
	if errors.Is(err, driver.ErrGone) {
		other, readErr := s.neighbors.storeOf(ctx, s.dir, name, owner)
		if other != nil {
			return other.Break(ctx, name, owner, token, now)
		}
		return cmp.Or(readErr, err)
	}
	return err
}

// revoke marks h as revoked and records a notification for its holder. A tombstone has no
// holder and is left unchanged. If now is set, revoke also ends h.
func (c *change) revoke(h hold, now bool) (err error) {
	if h.client != "" {
		if err := c.q.Exec("insert_revocation", h.client, c.name, h.owner); err != nil {
			return err
		}
	}
	freed := true
	switch {
	case now && c.hold.isCover():
		freed, err = c.deleteShare(h.owner)
	case now:
		err = c.deleteHold()
	case h.state != held:
	case c.hold.isCover():
		h.state = revoked
		err = c.updateShare(h)
	default:
		err = c.q.Exec("revoke_hold", c.name, h.owner)
	}
	if err == nil && now {
		_, err = c.passOn(freed)
	}
	if err == nil && now && h.state == tombstone { // The waiters believe that nobody works.
		err = c.wakeTickets(func(int) bool { return true })
	}
	return err
}

// notifyRevoked reports this client's revoked holds to the engine. Break triggers it
// by touching the client's liveness file.
func (odb *openDB) notifyRevoked() {
	ctx, cancel := context.WithTimeout(context.Background(), database.BusyTimeout)
	defer cancel()
	var events []driver.Event
	err := odb.db.Write(ctx, func(q *database.Queries) error {
		return q.Each("pop_revocations", []any{odb.liveness.ID}, func(row *sql.Rows) error {
			e := driver.Event{Kind: driver.Revoked}
			err := row.Scan(&e.Name, &e.Owner)
			events = append(events, e)
			return err
		})
	})
	if err != nil {
		return
	}
	for _, e := range events {
		odb.store.notify(e)
	}
}
