package sqlstore

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A SQL server cannot wake one waiter of many. If all of them watched the lock, each grant would cost
// statements for each client. So only the first ones watch it. The others read their place in line,
// and pause until about half of those ahead should be gone.
//
// A line of tickets is binding. A mutex without Fair has only its waiters' notes, which are advice:
//
//   - A few waiters race, which is faster than keeping a line.
//   - In a crowd, only the first ones race. Any other passes them if they do not take the lock.
//   - A newcomer races a few times first, because its Wait may be shorter than the line.
//   - Behind a long hold, all race again, so that a take-over waits for nobody.
//   - All give way to a much earlier waiter, because a distant client loses every race.

const (
	// maxPoll is the longest pause of a waiter near the front that expects no notification.
	maxPoll = 100 * time.Millisecond

	// nearTurns is the distance up to which a waiter with a ticket reads the front of its queue.
	nearTurns = 2
	// racers is the number of a crowd's waiters that watch the lock. The second covers for the first.
	racers = 2
	// crowdSize is the number of notes behind which a mutex stands in line.
	crowdSize = 8
	// newcomerRaces is how often a client that has not just had a turn races before that.
	newcomerRaces = 6
	// longHold is the time after which a race costs a waiter no more than its polls.
	longHold = time.Second

	seniority   = 3 * time.Second // how much longer the waiter that gets way has waited
	maxGiveWay  = time.Second     // how long a free lock is left to that waiter
	giveWayPoll = 25 * time.Millisecond

	// A free lock is left to each other note ahead for gracePerNote and the time of a request.
	gracePerNote = 4 * time.Millisecond

	// maxStreak is how long the engine lets a client take a lock again while others wait.
	maxStreak = 100 * time.Millisecond

	// These limit a pause for each turn ahead. Only a pause far back exceeds maxPoll.
	minPausePerTurn = time.Millisecond
	maxPausePerTurn = maxPoll / crowdSize
	maxLinePause    = 500 * time.Millisecond

	// A line is quick from this length on, if a turn is shorter than quickTurn.
	quickLength = 16
	quickTurn   = 50 * time.Millisecond

	// firstPace limits the first estimate of a turn, which may come from one long hold or a stall.
	firstPace = 2 * time.Millisecond
)

// A view is what a waiter has seen of its lock and its line.
type view struct {
	distance int           // the turns before its own
	together int           // how many of them can begin at once, if that is more than one
	pace     time.Duration // of a turn; 0 if unknown
	meanTurn time.Duration // over the whole wait; 0 until crowdSize turns have passed
	still    time.Duration // since the line last moved

	row       Row
	unchanged time.Duration // since the waiter first saw the row in that state

	ticket bool // If this is set, the fields below are unused.

	crowd    bool          // the waiter stands in a line of notes
	junior   bool          // another one has waited for seniority longer
	latency  time.Duration // of its latest request
	bypassed time.Duration // for how much of still the lock was passing between other owners
}

// A step is what a waiter does next.
type step int

const (
	readPlace step = iota // after a pause
	readFront             // which decides when a ticket's turn has come
	watchRow
	sendAcquire
)

// next returns the waiter's next step, and the pause before it.
func (v view) next() (step, time.Duration) {
	switch {
	case v.ticket && v.distance <= nearTurns:
		return readFront, 0
	case v.ticket && v.unused() > maxPoll: // Those ahead may have failed, and will expire together.
		return readPlace, min(v.pause(), maxPoll)
	case v.ticket:
		return readPlace, v.pause()
	case v.row.State == "", v.row.live() && v.row.State == Shared: // Behind readers, it needs a ticket.
		return sendAcquire, 0
	case v.row.live() && (v.races() || v.unchanged >= longHold):
		return watchRow, 0
	case v.row.live():
		return readPlace, min(v.pause(), v.row.Left)
	case v.graceLeft() <= 0:
		return sendAcquire, 0
	case v.races():
		return readPlace, min(giveWayPoll, v.graceLeft())
	}
	return readPlace, min(v.pause(), v.graceLeft())
}

// beforeRequest is like next for a request that heeds only a much earlier waiter. It also returns how
// much longer a free lock is left to that waiter.
func (v view) beforeRequest(owner string) (_ step, pause, graceLeft time.Duration) {
	resent := v.row.Owner == owner
	if !v.junior || resent {
		return sendAcquire, 0, 0
	}
	v.crowd = false
	step, pause := v.next()
	return step, pause, v.graceLeft()
}

func (v view) races() bool { return !v.crowd || v.distance < racers || v.stuck() }

// quick reports whether the waiter should do without notifications. Each would wake the sessions of
// all clients that have been first lately, and polls notice the end of a short turn as soon.
func (v view) quick() bool {
	return v.distance >= quickLength && v.meanTurn > 0 && v.meanTurn < quickTurn
}

// stuck reports whether those ahead have left the lock to others for longer than their grace.
func (v view) stuck() bool { return v.distance >= racers && v.bypassed > maxStreak+v.grace() }

func (v view) grace() time.Duration {
	return min(time.Duration(v.distance)*(gracePerNote+v.latency), maxLinePause)
}

// unused returns how long the lock has been free. A release sets the row's expiry.
func (v view) unused() time.Duration {
	if v.row.live() {
		return 0
	}
	return max(-v.row.Left, v.unchanged)
}

// graceLeft returns how much longer a free lock is left to the notes ahead.
func (v view) graceLeft() time.Duration {
	var grace time.Duration
	if v.junior {
		grace = maxGiveWay
	} else if !v.races() {
		grace = v.grace()
	}
	return grace - v.unused()
}

// pause returns the time until half of the turns ahead should be over.
func (v view) pause() time.Duration {
	turns := time.Duration(v.distance)
	inSequence := turns - time.Duration(v.together)
	expected := max(inSequence*v.pace/2, v.still/2, turns*minPausePerTurn)
	limit := min(max(inSequence*maxPausePerTurn, maxPoll), maxLinePause)
	if v.distance >= MaxAhead { // The count does not show the pace.
		return limit
	}
	return min(expected, limit)
}

// isFar reports whether a waiter behind these tickets needs to read only its place.
func isFar(ahead []Ticket, freePermits int) bool {
	turns := 0
	for _, t := range ahead {
		if t.Kind != driver.Read {
			turns++
		}
	}
	return turns-freePermits > nearTurns+1 // A place omits the holder's ticket.
}
