package sqlstore

import "time"

// A progress follows a waiter's place from one read to the next.
type progress struct {
	distance int
	moved    time.Time // when that last fell; before, the time of the first read
	pace     time.Duration
	began    time.Time // the first read
	turns    int       // that have passed since
	bypassed time.Duration
	read     time.Time

	row     Row
	changed time.Time // when the waiter first saw the row in that state
}

// record adds the result of a read.
func (p *progress) record(distance int, row Row, now time.Time) {
	if p.moved.IsZero() {
		p.began, p.moved = now, now
	} else if turns := p.distance - distance; turns > 0 {
		// The estimate grows only gradually. Waiters that oversleep would otherwise keep a line slow.
		measured := now.Sub(p.moved) / time.Duration(turns)
		p.pace = min(measured, max(p.pace*3/2, firstPace))
		p.moved, p.bypassed = now, 0
		p.turns += turns
	} else if row.Token != p.row.Token {
		p.bypassed += min(now.Sub(p.read), giveWayPoll)
	}
	sameState := row.Token == p.row.Token && row.live() == p.row.live()
	if !sameState || p.changed.IsZero() {
		p.changed = now
	}
	p.distance, p.row, p.read = distance, row, now
}

// recordTicket adds a read of a ticket's place. The capacity is 0 unless the ticket asks for permits.
func (p *progress) recordTicket(place *Place, capacity int, now time.Time) view {
	distance, row := place.Turns, place.Row
	switch {
	case capacity == 0:
	case !row.live():
		distance -= capacity
	case row.capacity() == capacity:
		distance -= capacity - row.Permits
	default: // The name is in use in another way, which its waiters must learn.
		distance = 0
	}
	p.record(max(distance, 0), row, now)
	v := p.view(now)
	v.ticket, v.together = true, capacity
	return v
}

func (p *progress) view(now time.Time) view {
	var meanTurn time.Duration
	if p.turns >= crowdSize {
		meanTurn = now.Sub(p.began) / time.Duration(p.turns)
	}
	return view{
		distance: p.distance, pace: p.pace, meanTurn: meanTurn,
		still: now.Sub(p.moved), bypassed: p.bypassed,
		row: p.row, unchanged: now.Sub(p.changed),
	}
}

// timeToFront estimates the rest of the wait, if the waiter has moved up since before.
func (p *progress) timeToFront(before progress) (wait time.Duration, movedUp bool) {
	turns := before.distance - p.distance
	if turns <= 0 {
		return 0, false
	}
	return p.moved.Sub(before.moved) * time.Duration(p.distance) / time.Duration(turns), true
}
