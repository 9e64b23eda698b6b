package memstore

import "time"

// turnLength is how long a lock stays free for the waiters that have no ticket.
const turnLength = 10 * time.Millisecond

// settle removes expired holds, and grants the lock to the tickets at the front of the
// queue that it admits.
func (s *Server) settle(l *lock, now time.Time) {
	l.expire(now)
	for t := l.firstTicket(now); t != nil && l.canServe(t, now); t = l.firstTicket(now) {
		// After an error, the owner's next Try reports it.
		if h, err := t.client.acquire(l, t.request, now); err == nil {
			// The hold ends when the ticket would have, so that the delays that stopped
			// waiters cause do not add up.
			l.holds.setExpiry(h, t.expires())
			h.handoff = t
		}
		l.dequeue(t.request.Owner)
	}
	s.schedule(l, now)
}

// canServe reports whether the first ticket can be granted. A shared kind does not leave the
// waiters without a ticket their turn, because they take tickets or fail when they meet it.
func (l *lock) canServe(t *ticket, now time.Time) bool {
	return l.admits(t.request) && (isShared(t.request.Kind) || !now.Before(l.turnEnds))
}

// schedule arranges for settle to run when a ticket may be granted without a request. The
// timer exists only while a ticket is watched.
func (s *Server) schedule(l *lock, now time.Time) {
	if l.ticketWatchers == 0 || len(l.queue.tickets) == 0 {
		if l.timer != nil {
			l.timer.Stop()
			l.timer = nil
		}
		return
	}
	due := l.turnEnds
	h := l.holds.first()
	if h != nil {
		due = h.expires
	}
	if end := l.queue.tickets[0].expires(); (h == nil || isShared(h.kind)) && end.Before(due) {
		due = end // the tickets behind that one may fit
	}
	delay := max(due.Sub(now), 1) // see backoff.Sleep
	if l.timer != nil {
		l.timer.Reset(delay)
		return
	}
	l.timer = time.AfterFunc(delay, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.settle(l, time.Now())
	})
}
