package contestants

import (
	"sync"
	"time"
)

// A tally records what a fleet does between start and end. Overlaps and failures count at any time.
type tally struct {
	fleet      Fleet
	start, end time.Time

	mu    sync.Mutex // guards the fields below
	names []occupancy
	reply Reply
}

// An occupancy is the state of one name.
type occupancy struct {
	readers, others int
	changed         time.Time
	turns           int
}

func (o *occupancy) permitsInUse() int { return o.others + min(o.readers, 1) }

func newTally(f Fleet, start time.Time, d time.Duration) *tally {
	return &tally{
		fleet: f, start: start, end: start.Add(d),
		names: make([]occupancy, f.names()), reply: Reply{Grants: make([]int, f.Clients)},
	}
}

// clamp returns the instant of the round that is nearest to at.
func (t *tally) clamp(at time.Time) time.Time {
	return t.start.Add(min(max(at.Sub(t.start), 0), t.end.Sub(t.start)))
}

// waited records a wait with any outcome, because a starved client never gets a grant.
func (t *tally) waited(began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); now.After(t.start) {
		t.reply.Samples = append(t.reply.Samples, t.clamp(now).Sub(began))
	}
}

// enter records a grant, and returns the length of its turn.
func (t *tally) enter(client int) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	o := t.addHolderLocked(client, 1)
	if o.permitsInUse() > t.fleet.permitsPerName() {
		t.reply.Overlaps++
	}
	if o.changed.After(t.start) && o.changed.Before(t.end) {
		t.reply.Grants[client]++
	}
	o.turns++
	return t.fleet.turn(o.turns)
}

func (t *tally) leave(client int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.addHolderLocked(client, -1)
}

func (t *tally) addHolderLocked(client, n int) *occupancy {
	o, now := &t.names[client%len(t.names)], time.Now()
	t.reply.Worked += time.Duration(o.permitsInUse()) * t.clamp(now).Sub(t.clamp(o.changed))
	o.changed = now
	if t.fleet.isReader(client) {
		o.readers += n
	} else {
		o.others += n
	}
	return o
}

func (t *tally) failed(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reply.Failures = append(t.reply.Failures, err.Error())
}
