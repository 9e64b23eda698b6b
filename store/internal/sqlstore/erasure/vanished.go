package erasure

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// ErrVanished tells a holder why it has lost its lock.
var ErrVanished = errors.New("the database has failed over, or the lock tables were dropped or emptied; if a migration did that, keep them in a schema of their own")

const (
	// rowLife is how long a lock's row must still exist after it was seen.
	rowLife = sqlstore.Retention - 10*time.Second
	// recentRelease is how long a waiter may rely on a release that it has seen. It saves a read
	// in each hand-off.
	recentRelease = 50 * time.Millisecond
	// expirySlack allows for a server's clock that is being adjusted.
	expirySlack = 100 * time.Millisecond
)

// A peak is the highest token and expiry seen in a lock's row. Lower values later mean that
// the table was emptied or replaced.
type peak struct {
	token  int64
	table  int64     // Row.Table
	expiry time.Time // at the earliest; zero unless the row was Held
}

// A sighting is what the client knows about a lock for which it waits.
type sighting struct {
	peak
	watchers int
	used     time.Time     // the latest request or end of a wait
	holder   driver.Busy   // the latest
	ttl      time.Duration // at least that of any holder that may still work
	checked  time.Time     // when the latest read of the lock's row was sent
	released time.Time     // when the client saw a release; zero if it has been refused since
	until    time.Time     // the end of holding off; zero while nothing has vanished

	// A hold whose expiry has moved back, as in a backup or after a step of the server's clock, may
	// be in use until doubted. The client holds off only if its row reaches earlyEnd without a release.
	doubted, earlyEnd time.Time
}

func (g *sighting) raise(token int64) {
	if token > g.token {
		g.token, g.expiry = token, time.Time{}
	}
}

// recordLeft raises the estimate of the TTL. A holder renews after a third of it.
func (g *sighting) recordLeft(left time.Duration) { g.ttl = max(g.ttl, left, left+left/2) }

// finish records that all work up to the hold with this token has ended.
func (g *sighting) finish(token int64) {
	if token >= g.token {
		g.token, g.expiry, g.ttl = token, time.Time{}, 0
	}
}

func (g *sighting) holdOff(until time.Time) {
	if g.until.IsZero() {
		g.until = until
	}
}

// wasAway reports whether the lock's row may have been cleaned up since the client saw it.
func (g *sighting) wasAway(now time.Time) bool { return now.Sub(g.checked) > rowLife }

// ended reports whether no caller needs the sighting any more.
func (g *sighting) ended(now time.Time) bool {
	if g.until.IsZero() {
		return g.watchers == 0 && now.Sub(g.used) > sqlstore.Retention
	}
	return !now.Before(g.until)
}

// precedes reports whether a row is from before m, or from another table.
func precedes(r sqlstore.Row, m peak) bool {
	return r.Token < m.token || m.table != 0 && r.Table != m.table
}

// endsBefore reports whether a row that was read by now has the hold of m with an earlier expiry.
func endsBefore(r sqlstore.Row, m peak, now time.Time) bool {
	// The wall clock must agree, because the other one stops while this machine is suspended.
	expiry := now.Add(r.Left).Add(expirySlack)
	return r.Token == m.token && r.State == sqlstore.Held && expiry.Before(m.expiry) && expiry.Round(0).Before(m.expiry)
}

// sightings has a sighting for each name that a caller waits for, also between two waits.
type sightings struct {
	used atomic.Bool // there has been a sighting

	mu      sync.Mutex
	byName  map[string]*sighting
	sweepAt int
}

// Watch records a wait behind b, whose hold has the given token. The caller tells stop whether it
// was woken, and so will try again.
func (ss *sightings) Watch(name string, b *driver.Busy, token int64) (stop func(woken bool)) {
	ss.used.Store(true)
	ss.mu.Lock()
	defer ss.mu.Unlock()
	now := time.Now()
	g := ss.current(name, now)
	if g == nil {
		if len(ss.byName) >= ss.sweepAt {
			for name := range ss.byName {
				ss.current(name, now)
			}
			ss.sweepAt = 2*len(ss.byName) + 64
		}
		g = &sighting{checked: now}
		ss.byName[name] = g
	}
	g.watchers, g.holder, g.released = g.watchers+1, *b, time.Time{}
	if b.Resting {
		g.finish(token)
	} else {
		g.raise(token)
		g.recordLeft(b.Left)
	}
	return func(woken bool) {
		ss.mu.Lock()
		defer ss.mu.Unlock()
		g.watchers, g.used = g.watchers-1, time.Now()
		if g.watchers == 0 && !woken && g.until.IsZero() && ss.byName[name] == g {
			delete(ss.byName, name)
		}
	}
}

// current returns the sighting of name, or nil. The caller holds ss.mu.
func (ss *sightings) current(name string, now time.Time) *sighting {
	g := ss.byName[name]
	if g != nil && g.ended(now) {
		delete(ss.byName, name)
		return nil
	}
	return g
}

// update calls f with the sighting of name, if there is one.
func (ss *sightings) update(name string, f func(g *sighting, now time.Time)) {
	if !ss.used.Load() {
		return
	}
	ss.mu.Lock()
	defer ss.mu.Unlock()
	now := time.Now()
	if g := ss.current(name, now); g != nil {
		f(g, now)
	}
}

// HoldsOff reports whether the row of name has vanished recently.
func (ss *sightings) HoldsOff(name string) (yes bool) {
	ss.update(name, func(g *sighting, _ time.Time) { yes = !g.until.IsZero() })
	return yes
}

// Confirm records a release, which only an intact row can have.
func (ss *sightings) Confirm(name string) {
	ss.update(name, func(g *sighting, now time.Time) { g.released = now })
}

// beforeRead returns a function that compares the rows of names with their present peaks. A
// concurrent read may raise those further.
func (ss *sightings) beforeRead(names []string) (compare func(map[string]sqlstore.Row)) {
	sent, peaks := time.Now(), make(map[string]peak)
	for _, name := range names {
		ss.update(name, func(g *sighting, _ time.Time) { peaks[name] = g.peak })
	}
	return func(rows map[string]sqlstore.Row) {
		for name, before := range peaks {
			ss.update(name, func(g *sighting, now time.Time) { g.compare(before, rows[name], sent, now) })
		}
	}
}

func (g *sighting) compare(before peak, row sqlstore.Row, sent, now time.Time) {
	missing := row.State == ""
	switch {
	case missing && before.token == 0:
	case missing && g.wasAway(now):
		// A pin has kept the row from the cleanup only until the expiry.
		g.holdOff(clock.Later(g.expiry, now))
	case missing || precedes(row, before):
		g.holdOff(now.Add(g.ttl))
	default:
		g.follow(before, row, sent, now)
	}
	if g.checked, g.released = clock.Later(g.checked, sent), now; row.Live() {
		g.released = time.Time{}
	}
}

// follow records a row of the same table.
func (g *sighting) follow(before peak, row sqlstore.Row, sent, now time.Time) {
	if endsBefore(row, before, now) {
		g.doubted = now.Add(g.ttl)
	}
	switch sameHold := row.Token == before.token && row.State != sqlstore.Free && row.State != sqlstore.Resting; {
	case sameHold:
		g.earlyEnd = sent.Add(row.Left)
	case now.Before(g.earlyEnd):
		g.doubted = time.Time{}
	case now.Before(g.doubted):
		g.holdOff(g.doubted)
	}
	if row.State == sqlstore.Resting {
		g.finish(row.Token)
	} else if row.State == sqlstore.Held || row.Live() {
		g.raise(row.Token)
		g.recordLeft(row.Left)
		if g.table = row.Table; row.State == sqlstore.Held && row.Token == g.token {
			g.expiry = sent.Add(row.Left)
		}
	}
}

// holdOffAll is called when the tables are missing.
func (ss *sightings) holdOffAll() {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	now := time.Now()
	for name := range ss.byName {
		if g := ss.current(name, now); g != nil {
			g.holdOff(now.Add(g.ttl))
		}
	}
}

// BeforeTry records a request, and reports whether it must first look at the lock's row.
func (ss *sightings) BeforeTry(name string) (look bool) {
	ss.update(name, func(g *sighting, now time.Time) {
		g.used, look = now, g.until.IsZero() && now.Sub(g.released) > recentRelease
	})
	return look
}

// Refusal returns the reply to a request while the client holds off, and otherwise nil.
func (ss *sightings) Refusal(name string) (err error) {
	ss.update(name, func(g *sighting, now time.Time) {
		if now.Before(g.doubted) && !now.Before(g.earlyEnd) {
			g.holdOff(g.doubted)
		}
		if !g.until.IsZero() {
			err = &driver.Busy{Owner: g.holder.Owner, Kind: g.holder.Kind, Left: g.until.Sub(now), Vanished: true, Token: g.token}
		}
	})
	return err
}

// RecordGrant ends the sighting of name, unless another caller still waits.
func (ss *sightings) RecordGrant(name string) {
	ss.update(name, func(g *sighting, _ time.Time) {
		if g.watchers == 0 {
			delete(ss.byName, name)
		}
	})
}
