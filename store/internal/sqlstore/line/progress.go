package line

import (
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A Progress follows a waiter's place from one read to the next.
type Progress struct {
	distance int
	moved    time.Time // when that last fell; before, the time of the first read
	pace     time.Duration
	began    time.Time // the first read
	turns    int       // that have passed since
	bypassed time.Duration
	read     time.Time

	row     sqlstore.Row
	changed time.Time // when the waiter first saw the row in that state
}

// record adds the result of a read.
func (p *Progress) record(distance int, row sqlstore.Row, now time.Time) {
	if p.moved.IsZero() {
		p.began, p.moved = now, now
	} else if turns := p.distance - distance; turns > 0 {
		// The estimate grows only gradually. Waiters that oversleep would otherwise keep a line slow.
		measured := now.Sub(p.moved) / time.Duration(turns)
		p.pace = min(measured, max(p.pace*3/2, firstPace))
		p.moved, p.bypassed = now, 0
		p.turns += turns
	} else if row.Token != p.row.Token {
		// Live waiters ahead also cause such a read. Counting the whole pause would turn a line of slow
		// turns into a race: with turns of 50 ms, a grant would cost 102 statements in place of 42.
		p.bypassed += min(now.Sub(p.read), giveWayPoll)
	}
	sameState := row.Token == p.row.Token && row.Live() == p.row.Live()
	if !sameState || p.changed.IsZero() {
		p.changed = now
	}
	p.distance, p.row, p.read = distance, row, now
}

// RecordTicket adds a read of a ticket's place. The capacity is 0 unless the ticket asks for permits.
func (p *Progress) RecordTicket(place *sqlstore.Place, capacity int, now time.Time) View {
	distance, row := place.Turns, place.Row
	switch {
	case capacity == 0:
	case !row.Live():
		distance -= capacity
	case row.Capacity() == capacity:
		distance -= capacity - row.Permits
	default: // The name is in use in another way, which its waiters must learn.
		distance = 0
	}
	p.record(max(distance, 0), row, now)
	v := p.view(now)
	v.ticket, v.together = true, capacity
	return v
}

func (p *Progress) view(now time.Time) View {
	var meanTurn time.Duration
	if p.turns >= crowdSize {
		meanTurn = now.Sub(p.began) / time.Duration(p.turns)
	}
	return View{
		Distance: p.distance, pace: p.pace, meanTurn: meanTurn,
		still: now.Sub(p.moved), bypassed: p.bypassed,
		Row: p.row, unchanged: now.Sub(p.changed),
	}
}

// TimeToFront estimates the rest of the wait, if the waiter has moved up since before.
func (p *Progress) TimeToFront(before Progress) (wait time.Duration, movedUp bool) {
	turns := before.distance - p.distance
	if turns <= 0 {
		return 0, false
	}
	return p.moved.Sub(before.moved) * time.Duration(p.distance) / time.Duration(turns), true
}
