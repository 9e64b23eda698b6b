package state

import (
	"math"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A record lists all of its clients, and each write sends it to all that watch. If a crowd behaved
// like a few clients, the traffic of a grant would grow with the square of their number, and a
// release would have to win a race against all of them on an overloaded server.

const (
	// maxFew is the largest number of clients that are no crowd. They pass through the queue so
	// quickly that starting and stopping watches would cost more than it saves.
	maxFew = 16

	// frontClients is the number of a crowd's first waiters that watch. Their turns give the next
	// ones the time to poll, and to start a watch.
	frontClients = 8

	pollDelayPerPlace = 40 * time.Millisecond
)

// Crowded reports whether many clients have holds or fair tickets. Loose tickets have their own limit.
func (r *Record) Crowded() bool { return hasClients(maxFew+1, r.Holds, r.Tickets) }

// ShortQueue reports whether a new ticket would be in front.
func (r *Record) ShortQueue() bool { return !hasClients(frontClients, r.Tickets) }

// FarBack reports whether the owner of the ticket at an index can afford to learn late of a change.
func (r *Record) FarBack(place int) bool {
	if r.Tickets[place].Loose > 0 { // It would miss its turn.
		return false
	}
	return r.Crowded() && hasClients(frontClients, r.Tickets[:place]) && !r.admittedByOneRelease(place)
}

// PollDelay returns the time that a ticket far back can add between its polls. The age of the oldest
// hold at the last poll limits it, so that a queue with short turns does not reach the waiter unnoticed.
func (tx *Tx) PollDelay(place int, sincePoll time.Duration) time.Duration {
	if len(tx.Holds) == 0 {
		return 0
	}
	age := max(tx.Now.roughEarliest().Sub(tx.Holds[0].Since)-sincePoll, 0)
	return min(time.Duration(place-frontClients)*pollDelayPerPlace, age)
}

// Slack returns the time for which an owner's next write can wait for those of others. There is
// none for a holder, and for a client with a ticket that is loose, in front or close to its end.
func (tx *Tx) Slack(owner string) time.Duration {
	if index(tx.Holds, owner) >= 0 {
		return 0
	}
	slack := time.Duration(math.MaxInt64)
	for i, t := range tx.Tickets {
		if ownerid.Client(t.Owner) != ownerid.Client(owner) {
			continue
		}
		if t.Loose > 0 || !hasClients(frontClients, tx.Tickets[:i]) {
			return 0
		}
		slack = min(slack, (tx.Left(t.Term)-minTicketSpare)/2)
	}
	return max(slack, 0)
}

// admittedByOneRelease reports whether a ticket fits once the largest hold has ended, as all the
// readers behind a writer do.
func (r *Record) admittedByOneRelease(place int) bool {
	holds := slices.SortedFunc(slices.Values(r.Holds), func(a, b Entry) int { return b.Permits - a.Permits })
	if len(holds) > 0 {
		holds = holds[1:]
	}
	return fits(r.Tickets[place].request(), append(holds, r.Tickets[:place]...))
}

// request returns what a ticket waits for.
func (e Entry) request() Request {
	return Request{Kind: e.Kind, Permits: e.Permits, Capacity: e.Capacity}
}

// hasClients reports whether at least n clients have entries other than loose tickets.
func hasClients(n int, lists ...[]Entry) bool {
	clients := make([]string, 0, maxFew+1)
	for _, entries := range lists {
		for _, e := range entries {
			if id := ownerid.Client(e.Owner); e.Loose == 0 && !slices.Contains(clients, id) {
				clients = append(clients, id)
			}
			if len(clients) == n {
				return true
			}
		}
	}
	return false
}
