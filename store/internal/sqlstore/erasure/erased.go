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

// ErrErased tells a holder why it has lost its lock.
var ErrErased = errors.New("the database has failed over, or the lock tables were dropped or emptied; if a migration did that, keep them in a schema of their own")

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

// lastSeen is the last state that the client saw of a lock for which it waits.
type lastSeen struct {
	peak
	watchers int
	used     time.Time     // the latest request or end of a wait
	holder   driver.Busy   // the latest
	ttl      time.Duration // at least that of any holder that may still work
	checked  time.Time     // when the latest read of the lock's row was sent
	released time.Time     // when the client saw a release; zero if it has been refused since
	until    time.Time     // the end of staying out; zero while nothing was erased

	// A hold whose expiry has moved back, as in a backup or after a step of the server's clock, may
	// be in use until doubted. The client stays out only if its row reaches earlyEnd without a release.
	doubted, earlyEnd time.Time
}

func (seen *lastSeen) raise(token int64) {
	if token > seen.token {
		seen.token, seen.expiry = token, time.Time{}
	}
}

// recordLeft raises the estimate of the TTL. A holder renews after a third of it.
func (seen *lastSeen) recordLeft(left time.Duration) { seen.ttl = max(seen.ttl, left, left+left/2) }

// finish records that all work up to the hold with this token has ended.
func (seen *lastSeen) finish(token int64) {
	if token >= seen.token {
		seen.token, seen.expiry, seen.ttl = token, time.Time{}, 0
	}
}

func (seen *lastSeen) stayOut(until time.Time) {
	if seen.until.IsZero() {
		seen.until = until
	}
}

// wasAway reports whether the lock's row may have been cleaned up since the client saw it.
func (seen *lastSeen) wasAway(now time.Time) bool { return now.Sub(seen.checked) > rowLife }

// ended reports whether no caller needs the state any more.
func (seen *lastSeen) ended(now time.Time) bool {
	if seen.until.IsZero() {
		return seen.watchers == 0 && now.Sub(seen.used) > sqlstore.Retention
	}
	return !now.Before(seen.until)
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

// lastSeenSet has the last state of each name that a caller waits for, also between two waits.
type lastSeenSet struct {
	used atomic.Bool // a caller has waited

	mu      sync.Mutex
	byName  map[string]*lastSeen
	sweepAt int
}

// Watch records a wait behind b, whose hold has the given token. The caller tells stop whether it
// was woken, and so will try again.
func (set *lastSeenSet) Watch(name string, b *driver.Busy, token int64) (stop func(woken bool)) {
	set.used.Store(true)
	set.mu.Lock()
	defer set.mu.Unlock()
	now := time.Now()
	seen := set.current(name, now)
	if seen == nil {
		if len(set.byName) >= set.sweepAt {
			for name := range set.byName {
				set.current(name, now)
			}
			set.sweepAt = 2*len(set.byName) + 64
		}
		seen = &lastSeen{checked: now}
		set.byName[name] = seen
	}
	seen.watchers, seen.holder, seen.released = seen.watchers+1, *b, time.Time{}
	if b.Resting {
		seen.finish(token)
	} else {
		seen.raise(token)
		seen.recordLeft(b.Left)
	}
	return func(woken bool) {
		set.mu.Lock()
		defer set.mu.Unlock()
		seen.watchers, seen.used = seen.watchers-1, time.Now()
		if seen.watchers == 0 && !woken && seen.until.IsZero() && set.byName[name] == seen {
			delete(set.byName, name)
		}
	}
}

// current returns the state of name, or nil. The caller holds set.mu.
func (set *lastSeenSet) current(name string, now time.Time) *lastSeen {
	seen := set.byName[name]
	if seen != nil && seen.ended(now) {
		delete(set.byName, name)
		return nil
	}
	return seen
}

// update calls f with the state of name, if there is one.
func (set *lastSeenSet) update(name string, f func(seen *lastSeen, now time.Time)) {
	if !set.used.Load() {
		return
	}
	set.mu.Lock()
	defer set.mu.Unlock()
	now := time.Now()
	if seen := set.current(name, now); seen != nil {
		f(seen, now)
	}
}

// StaysOut reports whether the row of name was erased recently.
func (set *lastSeenSet) StaysOut(name string) (yes bool) {
	set.update(name, func(seen *lastSeen, _ time.Time) { yes = !seen.until.IsZero() })
	return yes
}

// Confirm records a release, which only an intact row can have.
func (set *lastSeenSet) Confirm(name string) {
	set.update(name, func(seen *lastSeen, now time.Time) { seen.released = now })
}

// beforeRead returns a function that compares the rows of names with their present peaks. A
// concurrent read may raise those further.
func (set *lastSeenSet) beforeRead(names []string) (compare func(map[string]sqlstore.Row)) {
	sent, peaks := time.Now(), make(map[string]peak)
	for _, name := range names {
		set.update(name, func(seen *lastSeen, _ time.Time) { peaks[name] = seen.peak })
	}
	return func(rows map[string]sqlstore.Row) {
		for name, before := range peaks {
			set.update(name, func(seen *lastSeen, now time.Time) { seen.compare(before, rows[name], sent, now) })
		}
	}
}

func (seen *lastSeen) compare(before peak, row sqlstore.Row, sent, now time.Time) {
	missing := row.State == ""
	switch {
	case missing && before.token == 0:
	case missing && seen.wasAway(now):
		// A pin has kept the row from the cleanup only until the expiry.
		seen.stayOut(clock.Later(seen.expiry, now))
	case missing || precedes(row, before):
		seen.stayOut(now.Add(seen.ttl))
	default:
		seen.follow(before, row, sent, now)
	}
	if seen.checked, seen.released = clock.Later(seen.checked, sent), now; row.Live() {
		seen.released = time.Time{}
	}
}

// follow records a row of the same table.
func (seen *lastSeen) follow(before peak, row sqlstore.Row, sent, now time.Time) {
	if endsBefore(row, before, now) {
		seen.doubted = now.Add(seen.ttl)
	}
	switch sameHold := row.Token == before.token && row.State != sqlstore.Free && row.State != sqlstore.Resting; {
	case sameHold:
		seen.earlyEnd = sent.Add(row.Left)
	case now.Before(seen.earlyEnd):
		seen.doubted = time.Time{}
	case now.Before(seen.doubted):
		seen.stayOut(seen.doubted)
	}
	if row.State == sqlstore.Resting {
		seen.finish(row.Token)
	} else if row.State == sqlstore.Held || row.Live() {
		seen.raise(row.Token)
		seen.recordLeft(row.Left)
		if seen.table = row.Table; row.State == sqlstore.Held && row.Token == seen.token {
			seen.expiry = sent.Add(row.Left)
		}
	}
}

// stayOutAll is called when the tables are missing.
func (set *lastSeenSet) stayOutAll() {
	set.mu.Lock()
	defer set.mu.Unlock()
	now := time.Now()
	for name := range set.byName {
		if seen := set.current(name, now); seen != nil {
			seen.stayOut(now.Add(seen.ttl))
		}
	}
}

// BeforeTry records a request, and reports whether it must first check the lock's row.
func (set *lastSeenSet) BeforeTry(name string) (check bool) {
	set.update(name, func(seen *lastSeen, now time.Time) {
		seen.used, check = now, seen.until.IsZero() && now.Sub(seen.released) > recentRelease
	})
	return check
}

// Refusal returns the reply to a request while the client stays out, and otherwise nil.
func (set *lastSeenSet) Refusal(name string) (err error) {
	set.update(name, func(seen *lastSeen, now time.Time) {
		if now.Before(seen.doubted) && !now.Before(seen.earlyEnd) {
			seen.stayOut(seen.doubted)
		}
		if !seen.until.IsZero() {
			err = &driver.Busy{Owner: seen.holder.Owner, Kind: seen.holder.Kind, Left: seen.until.Sub(now), Erased: true, Token: seen.token}
		}
	})
	return err
}

// RecordGrant forgets the state of name, unless another caller still waits.
func (set *lastSeenSet) RecordGrant(name string) {
	set.update(name, func(seen *lastSeen, _ time.Time) {
		if seen.watchers == 0 {
			delete(set.byName, name)
		}
	})
}
