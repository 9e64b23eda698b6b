package sqlstore

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// An application's tools can drop, empty or replace the lock tables while a lock is held. The
// holder works on until its deadline, although the lock looks free. So a client that was waiting
// then holds off for the holder's TTL.

// errVanished tells a holder why it has lost its lock.
var errVanished = errors.New("the lock tables were dropped or emptied, as by a migration; keep them in a schema of their own")

const (
	// sightingLife is how long a lock's row must still exist after it was seen held.
	sightingLife = Retention - 10*time.Second
	// recentCheck is how long a waiter may rely on a sign that the tables are intact. It
	// saves a read in each hand-off.
	recentCheck = 50 * time.Millisecond
)

// A sighting is what the client knows about a lock for which it waits.
type sighting struct {
	watchers int
	holder   driver.Busy   // the latest
	ttl      time.Duration // at least that of any holder so far
	token    int64
	table    int64     // Row.Table
	checked  time.Time // the latest sign that the tables are intact
	until    time.Time // the end of holding off; zero while nothing has vanished
}

// recordLeft raises the estimate of the TTL. A holder renews after a third of it.
func (g *sighting) recordLeft(left time.Duration) { g.ttl = max(g.ttl, left, left+left/2) }

func (g *sighting) holdOff(now time.Time) {
	if g.until.IsZero() {
		g.until = now.Add(g.ttl)
	}
}

// outdated reports whether the client can conclude nothing from the lock's row any more.
func (g *sighting) outdated(now time.Time) bool {
	if g.until.IsZero() {
		return now.Sub(g.checked) > sightingLife
	}
	return !now.Before(g.until)
}

// sightings has a sighting for each name that a caller waits for, also between two waits.
type sightings struct {
	used atomic.Bool // there has been a sighting

	mu      sync.Mutex
	byName  map[string]*sighting
	sweepAt int
}

// heldOff is the value of driver.Busy.Seen while the client holds off.
type heldOff struct{}

// watch records a wait behind b. The caller tells stop whether it was woken, and so will try again.
func (ss *sightings) watch(name string, b *driver.Busy) (stop func(woken bool)) {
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
	switch seen := b.Seen.(type) {
	case observation:
		g.token = max(g.token, seen.token)
	case behindTicket:
		g.token = max(g.token, seen.token)
	}
	g.watchers, g.holder = g.watchers+1, *b
	g.recordLeft(b.Left)
	return func(woken bool) {
		ss.mu.Lock()
		defer ss.mu.Unlock()
		if g.watchers--; g.watchers == 0 && !woken && g.until.IsZero() && ss.byName[name] == g {
			delete(ss.byName, name)
		}
	}
}

// current returns the sighting of name, or nil. The caller holds ss.mu.
func (ss *sightings) current(name string, now time.Time) *sighting {
	g := ss.byName[name]
	if g != nil && g.outdated(now) {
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

// confirm records a sign that the tables are intact, such as a release or a ticket of this client.
func (ss *sightings) confirm(name string) {
	ss.update(name, func(g *sighting, now time.Time) { g.checked = now })
}

// tokens returns the tokens that the rows of names have reached, for observe.
func (ss *sightings) tokens(names []string) map[string]int64 {
	tokens := make(map[string]int64)
	for _, name := range names {
		ss.update(name, func(g *sighting, _ time.Time) { tokens[name] = g.token })
	}
	return tokens
}

// observe compares rows with the tokens from before they were read. A token never falls, and a
// row is kept for a while after its hold.
func (ss *sightings) observe(tokens map[string]int64, rows map[string]Row) {
	for name, token := range tokens {
		ss.update(name, func(g *sighting, now time.Time) {
			row, found := rows[name]
			if row.Token < token || found && g.table != 0 && g.table != row.Table {
				g.holdOff(now)
				return
			}
			if g.checked = now; row.live() {
				g.token, g.table = max(g.token, row.Token), row.Table
				g.recordLeft(row.Left)
			}
		})
	}
}

// holdOffAll is called when the tables are missing.
func (ss *sightings) holdOffAll() {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	for _, g := range ss.byName {
		g.holdOff(time.Now())
	}
}

// refusal returns the reply to a request while the client holds off, and otherwise nil.
func (ss *sightings) refusal(name string) (err error) {
	ss.update(name, func(g *sighting, now time.Time) {
		if !g.until.IsZero() {
			err = &driver.Busy{Owner: g.holder.Owner, Kind: g.holder.Kind, Left: g.until.Sub(now), Seen: heldOff{}}
		}
	})
	return err
}

// lookAt returns a request that updates the sightings of sorted names.
func (s *Store) lookAt(names []string) func(context.Context) error {
	return func(ctx context.Context) error {
		if len(names) == 0 {
			return nil
		}
		_, err := s.pollRows(ctx, names)
		return err
	}
}

// tryUnlessVanished calls try, unless a hold that the client has waited for may have vanished.
func (s *Store) tryUnlessVanished(ctx context.Context, r driver.Request, try func() (driver.Grant, error)) (driver.Grant, error) {
	unsure := false
	s.sightings.update(r.Name, func(g *sighting, now time.Time) { unsure = g.until.IsZero() && now.Sub(g.checked) > recentCheck })
	if unsure {
		if err := s.requestRows(ctx, s.lookAt([]string{r.Name})); err != nil {
			return driver.Grant{}, beforeRequest(err)
		}
	}
	if err := s.sightings.refusal(r.Name); err != nil {
		s.tickets.retire(ticketID(r.Name, r.Owner))
		return driver.Grant{}, err
	}
	g, err := try()
	if err != nil {
		return g, err
	}
	if refusal := s.sightings.refusal(r.Name); refusal != nil { // The request has met missing tables.
		if _, err := s.Release(ctx, g.Hold); err != nil {
			return driver.Grant{}, s.afterWrite(err)
		}
		return driver.Grant{}, refusal
	}
	s.sightings.update(r.Name, func(g *sighting, _ time.Time) {
		if g.watchers == 0 {
			delete(s.sightings.byName, r.Name)
		}
	})
	return g, nil
}

// vanished returns the names of lost holds that have no row. A hold that ends leaves one.
func (s *Store) vanished(ctx context.Context, lost []*call) map[string]bool {
	missing := make(map[string]bool)
	for _, c := range lost {
		if c.Row.State == "" {
			missing[c.Name] = true
		}
	}
	if len(missing) == 0 {
		return nil
	}
	err := s.requestRows(ctx, func(ctx context.Context) error {
		rows, err := s.backend.Poll(ctx, slices.Sorted(maps.Keys(missing)))
		for _, row := range rows {
			delete(missing, row.Name)
		}
		return err
	})
	if err != nil {
		return nil
	}
	return missing
}
