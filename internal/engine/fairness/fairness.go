package fairness

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// A State is what one client knows of the contention for one lock. The zero State is that of an
// uncontended lock. A nil *State never yields, and allows RecordGrant, RecordBusy and LastUpdate.
type State struct {
	lead        time.Duration
	updated     time.Time // when lead was computed; zero if the lock is uncontended
	freedAt     time.Time // when the lock last appeared to become free
	contenders  int       // including this client
	turnsKnown  bool      // the store counts the holds of other clients
	yielding    bool
	detached    bool      // the client's latest hold was detached; see Detached
	uncontended int       // consecutive signs that no other client wants the lock
	notBefore   time.Time // the earliest time for the next request
	turnStart   time.Time // of the holds that have followed each other without a wait; see LimitTurn
}

const (
	maxLead = 100 * time.Millisecond

	// Another client's hold counts the same as ours if it is up to slowFactor times as
	// long. A slow client then gets as many turns as we do, but not all of the time.
	slowFactor = 4

	// yieldDelay is how long a yielding client waits after each release.
	yieldDelay = 10 * time.Millisecond

	// maxYield limits yielding. Most contenders may have left, and the remaining one
	// might never let this client in.
	maxYield = 2 * time.Second

	// uncontendedLimit is the number of signs after which the state is reset. A sign is
	// a release without waiters, or a grant while yielding. One is not enough, because
	// the lock is briefly free between any two holders.
	uncontendedLimit = 4

	// From minCrowd waiters on, the clients' turns together should take about maxRound.
	minCrowd = 8
	maxRound = 500 * time.Millisecond
	// crowdDelay outlasts the hand-off to one of them.
	crowdDelay = 25 * time.Millisecond

	// pollerDelay is a single pause that replaces yielding if the store cannot count
	// waiters. It gives clients that poll a chance to acquire the lock.
	pollerDelay = 50 * time.Millisecond

	// stallDelay lets even a standby that polls find the lock free.
	stallDelay = time.Second
)

// Stalled returns the State of a leader that has just resigned for lack of progress. It would
// probably stall again, so any other candidate goes first.
func Stalled(now time.Time) *State { return &State{notBefore: now.Add(stallDelay), updated: now} }

// Detached returns the State of a client that has just detached its hold. It races at random until
// its next grant. It cannot track its lead, because it does not learn how long a detached hold lasts.
func Detached(now time.Time) *State { return &State{detached: true, updated: now} }

// RecordHold accounts for a hold that lasted from start to now, and for the holds of
// other clients before it. It reports whether the client starts to yield.
func (f *State) RecordHold(start, now time.Time, r driver.Released, maxPoll time.Duration) bool {
	switch {
	case r.Waiters == 0:
		f.uncontended++
	case !f.yielding:
		f.uncontended = 0
	}
	if r.Waiters == 0 && f.contenders == 0 || f.uncontended >= uncontendedLimit {
		*f = State{}
		return false
	}
	if start.Sub(f.freedAt) < yieldDelay { // the winner is charged for the race
		start = f.freedAt
	}
	if f.updated.IsZero() {
		f.updated = start
	}
	ours, theirs := now.Sub(start), start.Sub(f.updated)
	if f.turnsKnown = r.Turns > 0; f.turnsKnown {
		theirs = max(min(theirs, time.Duration(r.Turns)*ours), theirs/slowFactor)
	}
	f.updated = now
	f.contenders = max(f.contenders, r.Waiters+1, 2) // Waiters omits clients that are yielding
	f.lead = min(max(0, f.lead+ours-(ours+theirs)/time.Duration(f.contenders)), maxLead)
	startsYield := !f.yielding && f.lead == maxLead
	switch {
	case startsYield && r.Waiters < 0:
		f.lead, f.notBefore = 0, now.Add(pollerDelay)
	case startsYield:
		f.yielding, f.uncontended = true, 0
	}
	f.RecordFree(now)
	// A pause that fits between two polls can go unnoticed every time.
	if polled := now.Add(min(ours/2, maxPoll) * 3 / 2); (startsYield || f.yielding) && polled.After(f.notBefore) {
		f.notBefore = polled
	}
	return startsYield
}

// LimitTurn pauses a client that has had its share of a crowd's round. With a lead of maxLead for
// each client, the last one would wait for many seconds.
func (f *State) LimitTurn(start, now time.Time, waiters int) {
	if f.turnStart.IsZero() {
		f.turnStart = start
	}
	if waiters >= minCrowd && now.Sub(f.turnStart) >= maxRound/time.Duration(waiters) {
		f.turnStart = time.Time{}
		f.notBefore = clock.Later(f.notBefore, now.Add(crowdDelay))
	}
}

// RecordFree records that the lock may have become free.
func (f *State) RecordFree(now time.Time) {
	f.freedAt = now
	switch {
	case f.yielding:
		f.notBefore = now.Add(yieldDelay)
	case f.detached:
		f.notBefore = time.Time{} // Delay draws again
	}
}

// RecordGrant records that this client has acquired the lock.
func (f *State) RecordGrant() {
	if f == nil {
		return
	}
	if f.detached = false; f.yielding {
		f.uncontended++
	}
	if f.uncontended >= uncontendedLimit {
		*f = State{}
	}
}

// RecordBusy records that a request has found the lock held.
func (f *State) RecordBusy() {
	if f != nil {
		f.uncontended, f.turnStart = 0, time.Time{}
	}
}

// Delay returns how long to wait before the next request. It stops yielding once the
// other clients have caught up.
func (f *State) Delay(now time.Time) time.Duration {
	if f.yielding {
		elapsed := now.Sub(f.updated)
		theirs := elapsed
		if f.turnsKnown {
			theirs /= slowFactor
		}
		if theirs/time.Duration(f.contenders) >= f.lead || elapsed >= maxYield {
			f.yielding, f.lead, f.updated, f.notBefore = false, 0, now, time.Time{}
		}
	}
	if f.detached && f.notBefore.IsZero() { // short enough not to slow a lock that nobody else wants
		f.notBefore = now.Add(rand.N(1 + min(yieldDelay, now.Sub(f.updated)/10)))
	}
	return max(0, f.notBefore.Sub(now))
}

// LastUpdate returns when the lead was computed, or zero if the lock is uncontended.
func (f *State) LastUpdate() time.Time {
	if f == nil {
		return time.Time{}
	}
	return f.updated
}
