package chaos

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// seededClients is the number of processes that run at any time in a seeded run.
const seededClients = 4

// A round of a seeded run has these parts, in this order.
const (
	leadTime     = 2 * time.Second  // without faults
	burstTime    = 11 * time.Second // faults begin and end
	releaseDelay = 2 * transitTime  // no request of a failed client is under way after this
	calmTime     = 10 * time.Second // the last faults go on, for longer than any store may stall

	roundTime = leadTime + burstTime + releaseDelay + calmTime
)

// An eventKind is a fault of one client.
type eventKind string

const (
	killEvent  eventKind = "kill" // a new process replaces it
	pauseEvent eventKind = "pause"
	cutEvent   eventKind = "cut-off" // all its traffic is dropped
	dropEvent  eventKind = "drop-replies"
	delayEvent eventKind = "delay"
	holdEvent  eventKind = "hold-traffic" // its traffic arrives when the fault ends
)

// An event is one fault in a round.
type event struct {
	kind     eventKind
	slot     int           // the client's place among those that run
	from, to time.Duration // since the round began
	latency  time.Duration // in each direction, for delayEvent
}

func (e event) String() string {
	switch e.kind {
	case killEvent:
		return string(e.kind)
	case delayEvent:
		return fmt.Sprintf("%s by %v for %v", e.kind, e.latency, e.to-e.from)
	}
	return fmt.Sprintf("%s for %v", e.kind, e.to-e.from)
}

// A round is a burst of overlapping faults, and a calm in which a stall can show.
type round struct {
	events []event // sorted by their start

	// keeper is the slot of a client without faults that keeps the locks with a long TTL until
	// the calm, so that the failed clients are waiters. It is -1 if any client may hold them.
	keeper int
}

// schedule returns the rounds that fill d. A longer schedule with the same seed begins with the
// same rounds. Without links to the store, each fault of a link becomes a pause.
func schedule(seed uint64, d time.Duration, links bool) (rounds []round) {
	random := rand.New(rand.NewPCG(seed, 0))
	between := func(a, b time.Duration) time.Duration {
		return (a + time.Duration(random.Int64N(int64(b-a)))).Truncate(time.Millisecond)
	}
	oneOf := func(kinds ...eventKind) eventKind {
		if kind := kinds[random.IntN(len(kinds))]; links || kind == killEvent {
			return kind
		}
		return pauseEvent
	}
	const burstEnd = leadTime + burstTime
	for i := range int((d + roundTime - 1) / roundTime) {
		r, slots := round{keeper: -1}, random.Perm(seededClients)
		if i%3 != 2 {
			r.keeper, slots = slots[0], slots[1:]
		}
		for range 5 + random.IntN(6) {
			e := event{
				kind: oneOf(killEvent, pauseEvent, cutEvent, dropEvent, delayEvent, holdEvent),
				slot: slots[random.IntN(len(slots))],
				from: between(leadTime, burstEnd-time.Second),
				// Some delays exceed the time limit of a request.
				latency: between(10*time.Millisecond, 700*time.Millisecond),
			}
			// Half of the faults are too short to cost a lease.
			longest := []time.Duration{time.Second, 6 * time.Second}[random.IntN(2)]
			e.to = min(e.from+between(50*time.Millisecond, longest), burstEnd)
			r.events = append(r.events, e)
		}
		last := []eventKind{oneOf(pauseEvent, cutEvent), oneOf(killEvent, pauseEvent, cutEvent), killEvent}
		for j, kind := range last[:1+random.IntN(len(last))] {
			r.events = append(r.events, event{kind: kind, slot: slots[j], from: between(burstEnd-time.Second, burstEnd), to: roundTime})
		}
		slices.SortStableFunc(r.events, func(a, b event) int { return cmp.Compare(a.from, b.from) })
		rounds = append(rounds, r)
	}
	return rounds
}
