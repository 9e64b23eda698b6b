package sqlitestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// A detached hold has a row in clients of its own, which describes the client that detached
// it. That row has no liveness file. Other clients therefore take it for a closed client, whose
// holds last until they expire. Its ID is detachedPrefix, the hold's expiry on the wall clock in
// Unix milliseconds, a hyphen and a random text. That expiry applies after a reboot.

// detachedPrefix also appears in renew_hold.sql and purge_holds.sql.
const detachedPrefix = "detached-"

func newDetachedID(expires time.Time) string {
	return fmt.Sprintf("%s%d-%s", detachedPrefix, expires.UnixMilli()+1, strings.ToLower(rand.Text()))
}

func (h hold) isDetached() bool { return strings.HasPrefix(h.client, detachedPrefix) }

// wallExpiry returns when a detached hold expires on the wall clock.
func (h hold) wallExpiry() time.Time {
	digits, _, _ := strings.Cut(strings.TrimPrefix(h.client, detachedPrefix), "-")
	ms, _ := strconv.ParseInt(digits, 10, 64)
	return time.UnixMilli(ms)
}

// Transfer implements driver.Transferer. A detached hold is on the disk when it returns.
func (s *Store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent := time.Now()
	if t.From.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: only a mutex can change its owner", driver.ErrRefused)
	}
	var h hold
	err := s.withDB(ctx, func(odb *openDB) error {
		err := odb.change(ctx, database.Urgent, t.From.Name, func(c *change) error {
			err := c.transfer(t)
			h = c.hold
			return err
		})
		if err != nil {
			return err
		}
		odb.notifier.CancelStart(t.From.Owner)
		if t.Detached {
			return odb.db.Flush()
		}
		odb.notifier.ScheduleStart(t.To)
		return nil
	})
	if errors.Is(err, driver.ErrGone) {
		other, readErr := s.neighbors.storeOf(ctx, s.dir, t.From.Name, t.From.Owner, t.To)
		if other != nil {
			return other.Transfer(ctx, t)
		}
		err = cmp.Or(readErr, err)
	}
	if err != nil {
		return driver.Grant{}, err
	}
	return driver.Grant{
		Hold:  driver.Hold{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, Token: h.token, TTL: t.TTL},
		First: h.token, Last: h.token,
		Validity: driver.Validity{Sent: sent, TTL: time.Duration(h.ttl)},
	}, nil
}

func (c *change) transfer(t driver.Transfer) error {
	switch h := c.hold; {
	case h.owner != t.From.Owner && h.owner != t.To, h.isCover(), h.state == tombstone, c.left() <= 0:
		return driver.ErrGone
	case h.state == revoked:
		return driver.ErrRevoked
	case h.boot != c.odb.clock.Boot && !h.isDetached():
		return driver.ErrGone
	}
	if err := c.reassign(t.To, t.TTL, t.Detached); err != nil {
		return err
	}
	ts, err := c.front()
	c.alert(ts) // The waiters must watch the new client.
	return err
}

// reassign gives the hold to owner for at least ttl, and either detaches it or makes it this
// client's.
func (c *change) reassign(owner string, ttl time.Duration, detach bool) error {
	old, h := c.hold, &c.hold
	ttl = max(ttl, c.left())
	h.owner, h.client, h.boot = owner, c.odb.liveness.ID, c.odb.clock.Boot
	h.expires, h.ttl = addSaturating(c.odb.clock.Now(), ttl), int64(ttl)
	if detach {
		h.client = newDetachedID(time.Now().Add(ttl))
		if err := c.q.Exec("copy_client", old.client, h.client); err != nil {
			return err
		}
	}
	err := c.q.Exec("transfer_hold", c.name, h.owner, h.client, h.boot, h.expires, h.ttl)
	if err != nil || !old.isDetached() {
		return err
	}
	return c.q.Exec("delete_client", old.client)
}

// renewDetached is like renewOne, for the detached hold of n.
func (odb *openDB) renewDetached(q *database.Queries, n lockRecord, h driver.Hold) (renewResult, error) {
	c := &change{lockRecord: n, odb: odb, q: q, name: h.Name}
	err := c.reassign(h.Owner, h.TTL, true)
	return renewResult{ttl: time.Duration(c.hold.ttl), detached: true}, err
}
