package line

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

const (
	// MaxPoll is the longest pause of a waiter near the front that expects no notification.
	MaxPoll = 100 * time.Millisecond

	// nearTurns is the distance up to which a waiter with a ticket reads the front of its queue.
	nearTurns = 2
	// racers is the number of a crowd's waiters that watch the lock. The second covers for the first.
	// With it, 80 clients make 97 grants a second in place of 93, for 18 statements each in place of 14.
	racers = 2
	// crowdSize is the number of notes behind which a mutex stands in line.
	crowdSize = 8
	// newcomerRaces is how often a client that has not just had a turn races before that.
	// With it, 26 of 30 calls with a short Wait get the lock of a crowd, and without it 7.
	newcomerRaces = 6
	// longHold is the time after which a race costs a waiter no more than its polls. With it, a
	// take-over takes 8 ms in place of 63.
	longHold = time.Second

	seniority   = 3 * time.Second // how much longer the waiter that gets way has waited
	maxGiveWay  = time.Second     // how long a free lock is left to that waiter
	giveWayPoll = 25 * time.Millisecond

	// A free lock is left to each other note ahead for gracePerNote and the time of a request.
	// On near links, a fixed 6 ms gives the same rate within 2 grants a second.
	gracePerNote = 4 * time.Millisecond

	// maxStreak is how long the engine lets a client take a lock again while others wait; see maxLead in
	// its package fairness.
	maxStreak = 100 * time.Millisecond

	// These limit a pause for each turn ahead. Only a pause far back exceeds MaxPoll. Removing either
	// maxPausePerTurn or the slow growth of Progress.pace costs under a tenth of the rate. Without
	// both, a Fair lock makes 31 grants a second in place of 78.
	MinPausePerTurn = time.Millisecond
	maxPausePerTurn = MaxPoll / crowdSize
	MaxLinePause    = 500 * time.Millisecond

	// A line is quick from this length on, if a turn is shorter than quickTurn.
	quickLength = 16
	quickTurn   = 50 * time.Millisecond

	// firstPace limits the first estimate of a turn, which may come from one long hold or a stall.
	firstPace = 2 * time.Millisecond
)

// A View is what a waiter has seen of its lock and its line.
type View struct {
	Distance int           // the turns before its own
	together int           // how many of them can begin at once, if that is more than one
	pace     time.Duration // of a turn; 0 if unknown
	meanTurn time.Duration // over the whole wait; 0 until crowdSize turns have passed
	still    time.Duration // since the line last moved

	Row       sqlstore.Row
	unchanged time.Duration // since the waiter first saw the row in that state

	ticket bool // If this is set, the fields below are unused.

	crowd    bool          // the waiter stands in a line of notes
	junior   bool          // another one has waited for seniority longer
	latency  time.Duration // of its latest request
	bypassed time.Duration // for how much of still the lock was passing between other owners
}

// A Step is what a waiter does next.
type Step int

const (
	ReadPlace Step = iota // after a pause
	ReadFront             // which decides when a ticket's turn has come
	WatchRow
	SendAcquire
)

// Next returns the waiter's next step, and the pause before it.
func (v View) Next() (Step, time.Duration) {
	switch {
	case v.ticket && v.Distance <= nearTurns:
		return ReadFront, 0
	case v.ticket && v.unused() > MaxPoll:
		// Those ahead may have failed, and will expire together. TestDeadWaitersExpireTogether needs this.
		return ReadPlace, min(v.pause(), MaxPoll)
	case v.ticket:
		return ReadPlace, v.pause()
	case v.Row.State == "", v.Row.Live() && v.Row.State == sqlstore.Shared: // Behind readers, it needs a ticket.
		return SendAcquire, 0
	case v.Row.Live() && (v.races() || v.unchanged >= longHold):
		return WatchRow, 0
	case v.Row.Live():
		return ReadPlace, min(v.pause(), v.Row.Left)
	case v.graceLeft() <= 0:
		return SendAcquire, 0
	case v.races():
		return ReadPlace, min(giveWayPoll, v.graceLeft())
	}
	return ReadPlace, min(v.pause(), v.graceLeft())
}

// BeforeRequest is like Next for a request that heeds only a much earlier waiter. It also returns how
// much longer a free lock is left to that waiter.
func (v View) BeforeRequest(owner string) (_ Step, pause, graceLeft time.Duration) {
	resent := v.Row.Owner == owner
	if !v.junior || resent {
		return SendAcquire, 0, 0
	}
	v.crowd = false
	step, pause := v.Next()
	return step, pause, v.graceLeft()
}

func (v View) races() bool { return !v.crowd || v.Distance < racers || v.stuck() }

// Quick reports whether the waiter should do without notifications. Each would wake the sessions of
// all clients that have been first lately, and polls notice the end of a short turn as soon. With this
// rule, 80 clients on PostgreSQL make 98 grants a second in place of 96.
func (v View) Quick() bool {
	return v.Distance >= quickLength && v.meanTurn > 0 && v.meanTurn < quickTurn
}

// stuck reports whether those ahead have left the lock to others for longer than their grace.
// With 10 failed waiters and two loops of TryLock, it gives 55 grants a second in place of 11.
func (v View) stuck() bool { return v.Distance >= racers && v.bypassed > maxStreak+v.grace() }

func (v View) grace() time.Duration {
	return min(time.Duration(v.Distance)*(gracePerNote+v.latency), MaxLinePause)
}

// unused returns how long the lock has been free. A release sets the row's expiry.
func (v View) unused() time.Duration {
	if v.Row.Live() {
		return 0
	}
	return max(-v.Row.Left, v.unchanged)
}

// graceLeft returns how much longer a free lock is left to the notes ahead.
func (v View) graceLeft() time.Duration {
	var grace time.Duration
	if v.junior {
		grace = maxGiveWay
	} else if !v.races() {
		grace = v.grace()
	}
	return grace - v.unused()
}

// pause returns the time until half of the turns ahead should be over.
//
// With the measured pace in place of a fixed one, a Fair lock with turns of 50 ms costs 49 statements
// for a grant, and not 104. With still, an idle ticket costs 8 statements a second, and not 45.
func (v View) pause() time.Duration {
	turns := time.Duration(v.Distance)
	inSequence := turns - time.Duration(v.together)
	expected := max(inSequence*v.pace/2, v.still/2, turns*MinPausePerTurn)
	limit := min(max(inSequence*maxPausePerTurn, MaxPoll), MaxLinePause)
	if v.Distance >= sqlstore.MaxAhead { // The count does not show the pace.
		return limit
	}
	return min(expected, limit)
}

// IsFar reports whether a waiter behind these tickets needs to read only its place.
func IsFar(ahead []sqlstore.Ticket, freePermits int) bool {
	turns := 0
	for _, t := range ahead {
		if t.Kind != driver.Read {
			turns++
		}
	}
	return turns-freePermits > nearTurns+1 // A place omits the holder's ticket.
}
