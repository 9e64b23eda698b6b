package state

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// Deadlines gives, for each stamp, a time on this client's monotonic clock at which its term is
// certainly over. The holder's margin allows for a clock that runs fast, here as in a server.
type Deadlines map[string]time.Time

// Observe returns the deadlines of r, which has just arrived. The server's times in now are
// from the same reply, or 0 if they are unknown.
func (d Deadlines) Observe(r *Record, now Now) Deadlines {
	next := make(Deadlines, len(d))
	for t := range r.terms {
		left, server := t.TTL, now.Earliest
		if t.Rough {
			server = now.roughEarliest()
		}
		if server != 0 && t.End != 0 && (t.Rough || !now.Distrusted) {
			left = min(left, t.End.Sub(server))
		}
		deadline := now.Local.Add(left)
		if known, ok := d[t.Stamp]; ok {
			deadline = clock.Earlier(deadline, known)
		}
		next[t.Stamp] = deadline
	}
	return next
}

// Now is one instant on the clocks of the client and the server.
type Now struct {
	Local            time.Time
	Earliest, Latest Time // bounds of the server's clock

	// Rough is the client's wall clock if that agrees with the server's, and otherwise 0. It fills
	// in the fraction of a second that a coarse clock lacks. With the bounds alone, periods and
	// minimum holds would last up to two seconds too long, and jobs would be skipped.
	Rough Time

	Distrusted bool // the server's clock ends only rough terms
}

func (n Now) roughEarliest() Time { return cmp.Or(n.Rough, n.Earliest) }
func (n Now) roughLatest() Time   { return cmp.Or(n.Rough, n.Latest) }

// ToLocal estimates the time on the client's clock at which an entry was made.
func (n Now) ToLocal(since Time) time.Time { return n.Local.Add(min(0, since.Sub(n.roughLatest()))) }

// Skew is how far apart the clocks of a store's servers may be.
const Skew = 500 * time.Millisecond

// A Tx is a copy of a record, to which changes are applied. Their results hold only once the
// copy has replaced the original, unless there is nothing to write.
type Tx struct {
	Record
	Now     Now
	ID      string // random
	Changes int    // the number of changes that must be written

	deadlines Deadlines
	stamps    int
	admitted  bool // Try has added or refreshed an entry
}

// Begin returns a copy of r without what has expired. That alone is no reason to write.
func Begin(r Record, d Deadlines, now Now, id string) *Tx {
	tx := &Tx{Record: r, Now: now, ID: id, deadlines: d}
	turnMissed := r.Turn.exists() && tx.over(r.Turn)
	tx.Holds = slices.DeleteFunc(slices.Clone(r.Holds), func(h Entry) bool { return tx.over(h.Term) })
	tx.Tickets = slices.DeleteFunc(slices.Clone(r.Tickets), func(t Entry) bool {
		// Live waiters queue again, so any number of dead ones cost a single turn.
		return tx.over(t.Term) || turnMissed && t.Loose > 0
	})
	if tx.over(r.Foreign.Term) {
		tx.Foreign = Entry{}
	}
	if turnMissed {
		tx.Turn = Term{}
	}
	if tx.over(r.Pause) {
		tx.Pause = Term{}
	}
	if !r.Value.live(now.Earliest) {
		tx.Value = Value{}
	}
	return tx
}

// Left returns the time until t is certainly over.
func (tx *Tx) Left(t Term) time.Duration {
	if deadline, ok := tx.deadlines[t.Stamp]; ok {
		return deadline.Sub(tx.Now.Local)
	}
	return t.TTL // it begins with this write
}

func (tx *Tx) over(t Term) bool { return tx.Left(t) <= 0 }

// NextExpiry returns the time until any term is over.
func (tx *Tx) NextExpiry() time.Duration {
	next := time.Duration(math.MaxInt64)
	for t := range tx.terms {
		if t != tx.Rush.Term { // It stays in the record, and means nothing to a waiter.
			next = min(next, tx.Left(t))
		}
	}
	return next
}

// newTerm returns a term that no client finds to be over within ttl from now.
func (tx *Tx) newTerm(ttl time.Duration) Term {
	tx.Changes++
	tx.stamps++
	return Term{Stamp: tx.ID + strconv.Itoa(tx.stamps), TTL: ttl, End: tx.Now.Latest.Add(Skew + ttl)}
}

// roughTerm is like newTerm, for a term that should not end late.
func (tx *Tx) roughTerm(ttl time.Duration) Term {
	t := tx.newTerm(ttl)
	t.End, t.Rough = tx.Now.roughLatest().Add(ttl), true
	return t
}

// extend raises t to ttl, and returns the time for which it now certainly lasts.
func (tx *Tx) extend(t *Term, ttl time.Duration) time.Duration {
	next := tx.newTerm(ttl)
	next.TTL, next.End = max(ttl, tx.Left(*t)), max(next.End, t.End)
	*t = next
	return min(t.TTL, t.End.Sub(tx.Now.Latest)-Skew)
}

// Wrote reports whether one of the record's latest writes had the ID.
func (tx *Tx) Wrote(id string) bool { return slices.Contains(tx.Writes, id) }

// Finish completes the record for a write by the client self.
func (tx *Tx) Finish(self driver.ClientInfo) {
	if f := &tx.Foreign; f.exists() && f.End == 0 {
		f.End = tx.Now.Latest.Add(Skew + tx.Left(f.Term))
	}
	tx.updatePause()
	tx.updateRush()
	tx.updateTurn()
	tx.updateClients(self)
	tx.Format, tx.Serial, tx.Written = Format, tx.Serial+1, tx.Now.Latest
	tx.Writes = append([]string{tx.ID}, tx.Writes[:min(len(tx.Writes), maxWrites-1)]...)
}
