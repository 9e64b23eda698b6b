package wakeup

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

const (
	// MaxPoll is the longest pause of a waiter near the front that cannot be called.
	MaxPoll = 100 * time.Millisecond
	minPoll = 2 * time.Millisecond
	// nearTurns is the distance up to which that limit applies. It grows evenly from there.
	nearTurns       = 8
	maxPausePerTurn = MaxPoll / nearTurns
	// missedTurns is the distance up to which a new ticket may have been missed by those who left meanwhile.
	missedTurns = 2
	// missedRequests is the time, in requests, for which such a ticket waits for its call. A brief turn takes less.
	missedRequests = 4
)

// A pace follows one waiter's reads of its place, and has the time of the next.
type pace struct {
	reads    int
	ahead    int           // see sqlstore.Place
	distance int           // see judge
	token    int64         // of the lock's row
	latency  time.Duration // of the latest read
	turnTime time.Duration // an estimate
	moved    time.Time     // when the line or the lock last changed

	read, due time.Time
	again     bool // the next read is due at once
}

func (c *pace) isFirst() bool { return c.reads > 0 && c.ahead == 0 }

// record notes a place that was read since sent.
func (c *pace) record(p *sqlstore.Place, distance int, sent, now time.Time) {
	c.latency = now.Sub(sent)
	switch turns := c.distance - distance; {
	case c.reads == 0: // A turn takes at least two requests.
		c.turnTime, c.moved = min(2*c.latency, maxPausePerTurn), now
	case turns > 0: // The estimate grows only gradually. Waiters that oversleep would otherwise keep a line slow.
		c.turnTime, c.moved = min(now.Sub(c.moved)/time.Duration(turns), max(c.turnTime*3/2, minPoll)), now
	case distance == 0 && p.Row.Token != c.token:
		c.moved = now
	}
	c.reads++
	c.read, c.ahead, c.distance, c.token = now, p.Ahead, distance, p.Row.Token
}

// halfWay estimates when half of those ahead will be gone. That grows while nothing moves.
func (c *pace) halfWay() time.Duration {
	// After a long turn, each of the first waiters would stop the line for the rest of its pause.
	still := c.read.Sub(c.moved) * time.Duration(min(c.distance+1, 8)) / 16
	return max(time.Duration(c.distance)*max(c.turnTime, minPoll)/2, still, minPoll)
}

// pause returns the time from the read of p to the next. Login is the shortest pause
// if the next read needs a new connection, and otherwise 0.
func (c *pace) pause(p *sqlstore.Place, listens bool, login time.Duration) (pause time.Duration) {
	willBeCalled := listens && p.Chained && (c.distance > 0 || p.Row.Watched)
	switch {
	case login > 0: // Waiters that logged in together would fill the server, and all find it full.
		pause = max(min(2*c.halfWay(), beat+time.Duration(c.distance)*maxPausePerTurn, 2*beat), login)
		pause -= rand.N(pause / 3)
	case !willBeCalled:
		pause = min(c.halfWay(), max(time.Duration(c.distance)*maxPausePerTurn, MaxPoll))
	case c.reads == 1 && c.distance == 0:
		pause = 2 * MaxPoll
	case c.reads == 1 && c.distance <= missedTurns:
		// The waiter ahead may have had its whole turn before this ticket was committed. It has then
		// called nobody, and the lock stays free until this read.
		pause = min(max(missedRequests*c.latency, minPoll), 2*MaxPoll)
	default:
		pause = beat
	}
	b := p.Busy()
	if b.Seen == nil && login == 0 { // It could not tell yet if the next hold were erased.
		pause = min(pause, MaxPoll)
	}
	if c.distance == 0 || b.Reserved { // Nobody tells of an expiry.
		pause = min(pause, max(b.Left, minPoll))
	}
	return pause
}
