package state

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Request is the argument of Try.
type Request struct {
	driver.Request
	Turn     time.Duration // the time that this client needs to notice a free lock
	Age      time.Duration // the time for which the owner has waited so far
	ReadOnly bool          // return *Deferred instead of adding an entry
	Waited   bool          // the call has no more time for a pause, so a grant ignores it
	Starving bool          // the client keeps losing the race for the record, so it may use a gap
}

// A Grant is a hold, and the time for which it lasts.
type Grant struct {
	Entry
	Valid  time.Duration
	Queued bool // the owner had a ticket
}

// Try is driver.Store.Try. It may also return *Deferred.
func (tx *Tx) Try(r Request) (Grant, error) {
	if g, err := tx.Renew(r.Owner, r.TTL); err == nil {
		return g, nil
	}
	if busy := tx.erased(r); busy != nil {
		return Grant{}, busy
	}
	if err := tx.checkUse(r); err != nil {
		return Grant{}, err
	}
	pause := tx.PauseLeft(r.Starving)
	mayWrite, busy := !r.ReadOnly && pause == 0, tx.busyFor(r)
	if r.Waited {
		pause = 0
	}
	switch {
	case busy == nil && !r.ReadOnly && pause == 0:
		return tx.grant(r)
	case busy == nil:
		return Grant{}, &Deferred{Pause: pause}
	case r.Queue && r.Fair && r.Kind == driver.Mutex && busy.Position == 0 && !tx.HasRoom(r.Request):
		return Grant{}, fmt.Errorf("%w: the queue is full with %d waiters; wait without fair order, or use a store with longer queues",
			driver.ErrRefused, MaxTickets)
	case tx.needsTicket(r) && !mayWrite:
		return Grant{}, &Deferred{Busy: busy, Pause: pause}
	case tx.needsTicket(r):
		busy.Position = tx.enqueue(r)
	}
	if mayWrite {
		tx.updateTurn()
		tx.recordObservedHold()
	}
	return Grant{}, busy
}

// recordObservedHold stores what the client has observed of a foreign hold that seems dead, or has a wrong clock.
// Processes that try only once can then take the lock, although none watches it for a whole TTL.
func (tx *Tx) recordObservedHold() {
	if f := tx.Foreign; f.exists() && f.End == 0 && f.Since.Sub(tx.Now.Earliest).Abs() > f.TTL {
		tx.Changes++
	}
}

// AllHolds returns the holds, with any foreign one first.
func (tx *Tx) AllHolds() []Entry {
	if tx.Foreign.exists() {
		return append([]Entry{tx.Foreign}, tx.Holds...)
	}
	return tx.Holds
}

// checkUse returns an error if the name is in use in a way that r cannot wait for. All entries
// have passed this check, so the first stands for the others. A foreign hold has not, and
// simply blocks every kind.
func (tx *Tx) checkUse(r Request) error {
	entries := tx.Holds
	if len(entries) == 0 {
		entries = tx.Tickets
	}
	switch {
	case len(entries) == 0:
	case (entries[0].Kind == driver.Permit) != (r.Kind == driver.Permit):
		return &driver.KindError{InUse: entries[0].Kind, Wanted: r.Kind}
	case r.Kind == driver.Permit && entries[0].Capacity != r.Capacity:
		return &driver.LimitError{InUse: entries[0].Capacity, Wanted: r.Capacity}
	}
	return nil
}

// busyFor returns the reason why r must wait, or nil.
func (tx *Tx) busyFor(r Request) *driver.Busy {
	earlier, place := tx.Tickets, index(tx.Tickets, r.Owner)
	if place >= 0 {
		earlier = earlier[:place]
	} else if !r.Queue && !r.Fair {
		earlier = nil
	}
	ahead := slices.Concat(tx.AllHolds(), earlier)
	if fits(r, ahead) {
		return nil
	}
	e := ahead[0]
	return &driver.Busy{
		Owner: e.Owner, Kind: e.Kind, Left: tx.Left(e.Term), Resting: e.Resting,
		Reserved: len(ahead) == len(earlier), Position: place + 1, Seen: tx.see(r),
	}
}

// fits reports whether r can be held together with all of the entries.
func fits(r Request, entries []Entry) bool {
	permits := r.Permits
	for _, e := range entries {
		// An owner that finds its own hold here was revoked.
		if e.Kind != r.Kind || e.Kind == driver.Mutex || e.Kind == driver.Write || e.Owner == r.Owner {
			return false
		}
		permits += e.Permits
	}
	return len(entries) < MaxHolders && (r.Kind != driver.Permit || permits <= r.Capacity)
}

func (tx *Tx) grant(r Request) (Grant, error) {
	last := max(tx.Token, r.Floor)
	if last == math.MaxInt64 {
		return Grant{}, fmt.Errorf("%w: the token has reached the limit of %d", driver.ErrRefused, last)
	}
	tx.Token = max(last+1, int64(tx.Now.roughEarliest()))
	h := tx.newEntry(r, tx.newTerm(r.TTL))
	h.Token = tx.Token
	tx.Holds, tx.Turn = append(tx.Holds, h), Term{}
	return Grant{Entry: h, Valid: r.TTL, Queued: tx.dequeue(r.Owner)}, nil
}

func (tx *Tx) newEntry(r Request, t Term) Entry {
	tx.admitted = true
	return Entry{Owner: r.Owner, Kind: r.Kind, Since: tx.Now.roughLatest(), Term: t, Permits: r.Permits, Capacity: r.Capacity}
}

func index(entries []Entry, owner string) int {
	return slices.IndexFunc(entries, func(e Entry) bool { return e.Owner == owner })
}
