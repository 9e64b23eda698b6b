package state

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
)

// A fair ticket lasts for its request's TTL, within these bounds. A loose one gets the
// longest, because it does not keep a free lock for that long.
const (
	minTicketTTL = 3 * time.Second
	maxTicketTTL = 30 * time.Second
)

// minTicketSpare leaves time for a slow refresh.
const minTicketSpare = 5 * time.Second

// ticketTerm needs no allowance for skew, because tickets are refreshed long before their end.
func (tx *Tx) ticketTerm(ttl time.Duration) Term {
	t := tx.newTerm(ttl)
	t.End = tx.Now.Latest.Add(ttl)
	return t
}

// HasRoom reports whether the queue can take another ticket like that of r.
func (tx *Tx) HasRoom(r driver.Request) bool {
	loose := count.Func(tx.Tickets, func(t Entry) bool { return t.Loose > 0 })
	return len(tx.Tickets) < MaxTickets && (r.Fair || loose < MaxLoose)
}

// Place returns the index of an owner's ticket, or -1.
func (tx *Tx) Place(owner string) int { return index(tx.Tickets, owner) }

// NextOwner returns the owner of the first ticket, or "" unless it may take the lock.
func (r *Record) NextOwner() string {
	if len(r.Tickets) == 0 || r.Foreign.exists() {
		return ""
	}
	t := r.Tickets[0]
	if !fits(t.request(), r.Holds) {
		return ""
	}
	return t.Owner
}

// needsTicket reports whether r, which must wait, should take a ticket or refresh its own.
func (tx *Tx) needsTicket(r Request) bool {
	if i := index(tx.Tickets, r.Owner); i >= 0 {
		return tx.UntilRefresh(tx.Tickets[i]) <= 0
	}
	return r.Queue && tx.HasRoom(r.Request)
}

// UntilRefresh returns the time until a ticket should be refreshed.
//
// A slow holder has time for only one read and one write, and a refresh between them would cost it
// its lease. So if a ticket can afford that, it is refreshed only just after a renewal.
func (tx *Tx) UntilRefresh(t Entry) time.Duration {
	spare := t.TTL * 2 / 3
	mayRenew := func(h Entry) bool {
		return !h.Resting && !h.Detached && h.TTL <= 2*t.TTL && tx.Left(h.Term) < h.TTL/10*9
	}
	if slices.ContainsFunc(tx.Holds, mayRenew) {
		spare = min(spare, minTicketSpare)
	}
	return tx.Left(t.Term) - spare
}

// enqueue adds or refreshes the ticket of r, and returns its position.
func (tx *Tx) enqueue(r Request) int {
	if i := index(tx.Tickets, r.Owner); i >= 0 {
		tx.Tickets[i].Term, tx.admitted = tx.ticketTerm(tx.Tickets[i].TTL), true
		return i + 1
	}
	ttl, loose := maxTicketTTL, r.Turn
	if r.Fair {
		ttl, loose = min(max(r.TTL, minTicketTTL), maxTicketTTL), 0
	}
	t := tx.newEntry(r, tx.ticketTerm(ttl))
	t.Loose, t.Since = loose, t.Since.Add(-r.Age)
	tx.Tickets = append(tx.Tickets, t)
	return len(tx.Tickets)
}

// Refresh refreshes the tickets of the owners that wait, so that one write serves all of them.
func (tx *Tx) Refresh(waits func(owner string) bool) {
	for i, t := range tx.Tickets {
		if waits(t.Owner) {
			tx.Tickets[i].Term = tx.ticketTerm(t.TTL)
		}
	}
}

// dequeue removes an owner's ticket, and reports whether there was one.
func (tx *Tx) dequeue(owner string) bool {
	i := index(tx.Tickets, owner)
	if i < 0 {
		return false
	}
	if i == 0 {
		tx.Turn = Term{}
	}
	tx.Tickets = slices.Delete(tx.Tickets, i, i+1)
	tx.Changes++
	return true
}

// updateTurn starts the time in which a loose ticket must take the free lock.
func (tx *Tx) updateTurn() {
	switch {
	case len(tx.AllHolds()) > 0, len(tx.Tickets) == 0, tx.Tickets[0].Loose == 0:
		tx.Turn = Term{}
	case !tx.Turn.exists():
		tx.Turn = tx.roughTerm(tx.Tickets[0].Loose + tx.Left(tx.Pause))
	}
}
