package memstore

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// lock is the state of one lock name.
type lock struct {
	holds    []*hold   // in order of grant; a Mutex has at most one
	token    int64     // the latest token granted
	lastUsed time.Time // when the lock was last held
	version  uint64    // Busy.Seen; changes with every notification and is never reused

	watchers watchers     // those without a ticket
	unqueued clientCounts // watchers without a ticket
	waiting  clientCounts // the same, and tickets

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
	client    *store  // the client that acquired it
	queued    bool    // requested with Queue
	handoff   *ticket // the ticket that was granted, until its owner's next Try
}

// extend makes h last for at least ttl from now.
func (h *hold) extend(now time.Time, ttl time.Duration) {
	if t := now.Add(ttl); t.After(h.expires) {
		h.expires = t
	}
}

// expire removes expired holds.
func (l *lock) expire(now time.Time) {
	l.holds = slices.DeleteFunc(l.holds, func(h *hold) bool {
		if now.Before(h.expires) {
			return false
		}
		if h.expires.After(l.lastUsed) {
			l.lastUsed = h.expires
		}
		return true
	})
}

// holdOf returns owner's unreleased hold, which may be revoked, or nil.
func (l *lock) holdOf(owner string) *hold {
	for _, h := range l.holds {
		if h.owner == owner && !h.tombstone {
			return h
		}
	}
	return nil
}

// blocker returns the hold that excludes other owners, or nil.
func (l *lock) blocker() *hold {
	if len(l.holds) == 0 {
		return nil
	}
	return l.holds[0]
}

// remove deletes h.
func (l *lock) remove(h *hold, now time.Time) {
	l.holds = slices.DeleteFunc(l.holds, func(x *hold) bool { return x == h })
	l.lastUsed, l.turnEnds = now, time.Time{}
}

// setTombstone turns h into a tombstone that keeps the lock unavailable for d.
func (l *lock) setTombstone(h *hold, now time.Time, d time.Duration) {
	h.tombstone = true
	h.expires = now.Add(d)
}
