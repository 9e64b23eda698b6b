package memstore

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// maxTicketTTL limits how long a waiter that has stopped can delay the others.
const maxTicketTTL = 30 * time.Second

// ticket is an owner's place in a queue.
type ticket struct {
	number   uint64 // grows in order of arrival
	since    time.Time
	client   *store
	request  driver.Request  // the latest Try
	validity driver.Validity // counted from the latest Try
	watchers watchers
}

func (t *ticket) expires() time.Time { return t.validity.Sent.Add(t.validity.TTL) }

func (t *ticket) alive(now time.Time) bool { return now.Before(t.expires()) && !t.client.isClosed() }

// queue holds the tickets of one lock. Dead tickets stay until they reach the front.
type queue struct {
	tickets []*ticket // sorted by number
	byOwner map[string]*ticket
	issued  uint64
}

func (q *queue) index(t *ticket) int {
	i, _ := slices.BinarySearchFunc(q.tickets, t, func(a, b *ticket) int { return cmp.Compare(a.number, b.number) })
	return i
}

// enqueue creates or refreshes the ticket for r, and returns its position.
func (l *lock) enqueue(c *store, r driver.Request, now time.Time) int {
	q := &l.queue
	t := q.byOwner[r.Owner]
	if t == nil || !t.alive(now) {
		l.dequeue(r.Owner)
		if q.byOwner == nil {
			q.byOwner = map[string]*ticket{}
		}
		q.issued++
		t = &ticket{number: q.issued, since: now, client: c}
		q.tickets, q.byOwner[r.Owner] = append(q.tickets, t), t
		l.waiting.add(c, 1)
	}
	t.request = r
	t.validity = driver.Validity{Sent: now, TTL: min(r.TTL, maxTicketTTL)}
	return q.index(t) + 1
}

// dequeue removes owner's ticket, if there is one, and wakes the owner.
func (l *lock) dequeue(owner string) {
	q := &l.queue
	t := q.byOwner[owner]
	if t == nil {
		return
	}
	delete(q.byOwner, owner)
	switch i := q.index(t); {
	case len(q.tickets) == 1:
		*q = queue{}
	case i == 0: // the usual case takes constant time
		q.tickets[0], q.tickets = nil, q.tickets[1:]
	default:
		q.tickets = slices.Delete(q.tickets, i, i+1)
	}
	l.waiting.add(t.client, -1)
	t.watchers.wake()
}

// firstTicket returns the first live ticket, or nil. It removes the dead ones before it.
func (l *lock) firstTicket(now time.Time) *ticket {
	for len(l.queue.tickets) > 0 {
		t := l.queue.tickets[0]
		if t.alive(now) {
			return t
		}
		l.dequeue(t.request.Owner)
	}
	return nil
}
