package memstore

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// lock is the state of one lock name.
type lock struct {
	holds    holdSet
	token    int64     // the latest token granted
	lastUsed time.Time // when the lock was last held
	version  uint64    // Busy.Seen; changes with every notification and is never reused

	watchers watchers     // those without a ticket
	unqueued clientCounts // watchers without a ticket
	waiting  clientCounts // the same, and tickets

	waits map[string]wait // by owner; only for inspection
	claim *claim          // only on a quorum node

	queue          queue
	turnEnds       time.Time // until then, the free lock is kept for waiters without a ticket
	ticketWatchers int
	timer          *time.Timer // see Server.schedule
}

// hold records one grant, or the tombstone that enforces its minimum hold.
type hold struct {
	kind      driver.Kind
	owner     string
	first     int64 // the first token of the block
	token     int64 // the last token of the block
	since     time.Time
	expires   time.Time // the hold has expired at or after this time
	tombstone bool      // already released; its owner's requests no longer match it
	revoked   bool
	detached  bool
	client    *store  // the client that acquired it
	queued    bool    // requested with Queue
	handoff   *ticket // the ticket that was granted, until its owner's next Try
	index     int     // in holdSet.byExpiry

	permits, capacity int // for driver.Permit only
}

// expire removes expired holds.
func (l *lock) expire(now time.Time) {
	for h := l.holds.first(); h != nil && !now.Before(h.expires); h = l.holds.first() {
		l.lastUsed = clock.Later(l.lastUsed, h.expires)
		l.holds.remove(h)
	}
}

// holdOf returns owner's unreleased hold, which may be revoked, or nil.
func (l *lock) holdOf(owner string) *hold {
	if h := l.holds.find(owner); h != nil && !h.tombstone {
		return h
	}
	return nil
}

// isShared reports whether a lock can have several holds of kind k.
func isShared(k driver.Kind) bool { return k == driver.Read || k == driver.Permit }

// admits reports whether a hold for r is compatible with the lock's holds.
func (l *lock) admits(r driver.Request) bool {
	switch h := l.holds.first(); {
	case h == nil:
		return true
	case h.kind != r.Kind:
		return false
	case r.Kind == driver.Permit:
		return l.holds.permits+r.Permits <= r.Capacity
	}
	return r.Kind == driver.Read
}

// checkUse returns an error if the name is in use in a way that r cannot wait for. All holds
// and live tickets have passed this check, so any one of them stands for the others.
func (l *lock) checkUse(r driver.Request, now time.Time) error {
	kind, capacity := r.Kind, r.Capacity
	if h := l.holds.first(); h != nil {
		kind, capacity = h.kind, h.capacity
	} else if t := l.firstTicket(now); t != nil {
		kind, capacity = t.request.Kind, t.request.Capacity
	}
	switch {
	case (kind == driver.Permit) != (r.Kind == driver.Permit):
		return &driver.KindError{InUse: kind, Wanted: r.Kind}
	case kind == driver.Permit && capacity != r.Capacity:
		return &driver.LimitError{InUse: capacity, Wanted: r.Capacity}
	}
	return nil
}
