package kvstore

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// A crowd that retries its writes slows the server down. Each attempt then takes longer and meets
// more conflicts, until a release no longer wins within the limit of Unlock. So a crowd backs off
// in proportion to the server's lag, and those that can wait back off much further than holders.
// The whole round trip would be the wrong measure, because it would punish distant clients.

const (
	crowdMemory   = 10 * time.Second // clients that back off have no entry, so the record hides them
	fastestMemory = time.Minute      // a failover can move the server further away

	// Jitter alone rarely causes such a lag, or so many conflicts in a row.
	overloadLag       = 40 * time.Millisecond
	overloadConflicts = 3

	// A delay is the lag, doubled for each failure within these bounds.
	maxUrgentDoublings = 4
	minWaiterDoublings = 6
	maxWaiterDoublings = 10
)

// A load is what a client knows about the demand for a record.
type load struct {
	crowdSince  time.Time
	crowdSeen   time.Time     // most recently
	fastest     time.Duration // of the recent round trips
	fastestSeen time.Time
}

func (l *load) crowded() bool { return time.Since(l.crowdSeen) <= crowdMemory }

// recordReply takes note of a reply with the record r.
func (l *load) recordReply(r *state.Record, roundTrip time.Duration) {
	if r.Crowded() {
		if !l.crowded() {
			l.crowdSince = time.Now()
		}
		l.crowdSeen = time.Now()
	}
	if roundTrip <= l.fastest || time.Since(l.fastestSeen) > fastestMemory {
		l.fastest, l.fastestSeen = roundTrip, time.Now()
	}
}

// lag returns the part of a round trip that a crowd has caused.
func (l *load) lag(roundTrip time.Duration) time.Duration {
	if !l.crowded() {
		return 0
	}
	return max(roundTrip-l.fastest, 0)
}

// crowdBackoff returns the least delay after a conflict of an owner's write.
func (c *cell) crowdBackoff(owner string, failures int, forTicket bool) time.Duration {
	tx, _ := c.peek()
	c.mu.Lock()
	defer c.mu.Unlock()
	lag := c.load.lag(c.usual)
	// The round trips of object stores, which have no watches, vary too much to show a load.
	if lag == 0 || !c.store.profile.Signals {
		return 0
	}
	overloaded := lag >= overloadLag || c.failedWrites >= overloadConflicts
	if !forTicket && !overloaded {
		return 0
	}
	slack := tx.Slack(owner)
	if slack == 0 || forTicket && tx.ShortQueue() { // such as a writer's ticket, which stops the readers
		return rand.N(min(lag<<min(failures, maxUrgentDoublings), state.Gap))
	}
	lasted := time.Since(c.load.crowdSince) // A waiter should not sleep long past the end of a short burst.
	longest := min(lag<<min(minWaiterDoublings+c.failedWrites, maxWaiterDoublings), slack, lasted, maxTryBackoff)
	return longest - rand.N(1+longest/2)
}
