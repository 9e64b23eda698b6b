package sqlitestore

import (
	"math"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/bootclock"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
)

// state is the value of the holds.state column.
type state int

const (
	held      state = iota + 1
	revoked         // revoked by an operator, but not yet released
	tombstone       // released before its minimum hold elapsed
)

// hold is a row of the holds table. The zero value means no hold.
type hold struct {
	owner   string
	kind    driver.Kind
	state   state
	token   int64
	client  string // empty for a tombstone
	boot    string
	expires int64
	ttl     int64 // the life column
}

// columns returns the destinations for scanning a row.
func (h *hold) columns() []any {
	return []any{&h.owner, &h.kind, &h.state, &h.token, &h.client, &h.boot, &h.expires, &h.ttl}
}

// remaining returns the time until h expires. It is zero or negative if the lock is
// free.
func (odb *openDB) remaining(name string, h hold) time.Duration {
	return odb.store.remaining(odb.clock, name, h)
}

func (s *Store) remaining(c bootclock.Clock, name string, h hold) time.Duration {
	now := c.Now()
	switch {
	case h.owner == "":
		return 0
	case h.boot == c.Boot:
		return time.Duration(h.expires - now)
	case h.isDetached():
		return min(time.Until(h.wallExpiry()), time.Duration(h.ttl))
	case h.client == "" || len(liveness.Closed(s.dir, []string{h.client})) > 0:
		return time.Duration(h.ttl - now) // no client renews it, and it predates this boot
	}
	return s.otherBoot.remaining(name, h)
}

// otherBootHolds tracks holds with a different boot ID whose clients appear to be
// alive. Their timestamps may not be comparable with the local clock, so such a hold
// expires once it has been observed unchanged for its whole TTL.
type otherBootHolds struct {
	mu   sync.Mutex             // guards seen
	seen map[string]observation // by lock name
}

type observation struct {
	hold  hold
	since time.Time
}

// remaining returns h's TTL minus the time for which h has been observed unchanged.
func (o *otherBootHolds) remaining(name string, h hold) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	s, ok := o.seen[name]
	if !ok || s.hold != h {
		if o.seen == nil {
			o.seen = map[string]observation{}
		}
		s = observation{hold: h, since: time.Now()}
		o.seen[name] = s
	}
	return time.Duration(h.ttl) - time.Since(s.since)
}

// forget stops tracking name.
func (o *otherBootHolds) forget(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.seen, name)
}

// addSaturating returns now+d, limited to math.MaxInt64.
func addSaturating(now int64, d time.Duration) int64 {
	return now + min(int64(d), math.MaxInt64-now)
}
