package state

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Seen is the value of driver.Busy.Seen: the version of the record that has kept a waiter out.
type Seen struct {
	Token int64

	serial int64
	writes []string
	holds  []Entry

	// earlyEnd is set while the holds come from a backup. They may then expire in the record, at
	// this time, before their leases end.
	earlyEnd time.Time
}

// seenBefore returns what the previous reply to r has shown.
func seenBefore(r Request) *Seen {
	if r.After != nil {
		if s, ok := r.After.Seen.(*Seen); ok {
			return s
		}
	}
	return new(Seen)
}

// follows reports whether the record can be a later version of s. It needs no field of its own,
// which v0.10.0 would drop.
func (tx *Tx) follows(s *Seen) bool {
	since := tx.Serial - s.serial
	return len(s.writes) == 0 || since >= int64(len(tx.Writes)) || since >= 0 && tx.Writes[since] == s.writes[0]
}

// see returns the Seen for a reply to r.
func (tx *Tx) see(r Request) *Seen {
	last := seenBefore(r)
	s := &Seen{Token: tx.Token, serial: tx.Serial, writes: tx.Writes, holds: slices.Clone(tx.AllHolds())}
	for _, h := range s.holds {
		unrenewed := !last.earlyEnd.IsZero() && slices.ContainsFunc(last.holds, func(e Entry) bool { return e.Stamp == h.Stamp })
		if end := tx.Now.Local.Add(tx.Left(h.Term)); (unrenewed || !tx.follows(last)) && (s.earlyEnd.IsZero() || end.Before(s.earlyEnd)) {
			s.earlyEnd = end
		}
	}
	return s
}

// reachedEarlyEnd reports whether a hold that s has from a backup may have expired.
func (tx *Tx) reachedEarlyEnd(s *Seen) bool {
	if s.earlyEnd.IsZero() {
		return false
	}
	// A later reading of the server's clock can bring the end forward.
	expired := slices.ContainsFunc(s.holds, func(h Entry) bool { return tx.Left(h.Term) <= 0 })
	return expired || !tx.Now.Local.Before(s.earlyEnd)
}

// erased returns the reply to r if a hold that it has waited for is gone without having ended.
func (tx *Tx) erased(r Request) *driver.Busy {
	last := seenBefore(r)
	if tx.follows(last) && !tx.reachedEarlyEnd(last) {
		return nil
	}
	var ttl time.Duration
	if len(last.holds) == 0 { // The lock was reserved for an earlier ticket, which may have got it.
		ttl = r.TTL
	}
	for _, h := range last.holds {
		if index(tx.AllHolds(), h.Owner) < 0 {
			ttl = max(ttl, h.TTL)
		}
	}
	if ttl == 0 {
		return nil
	}
	return &driver.Busy{Erased: true, Resting: r.After.Resting, Left: ttl, Token: last.Token}
}
