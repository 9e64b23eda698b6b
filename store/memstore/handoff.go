package memstore

import "time"

// turnLength is how long a lock stays free for the waiters that have no ticket.
const turnLength = 10 * time.Millisecond

// settle removes expired holds, and grants a free lock to its first ticket.
func (s *Server) settle(l *lock, now time.Time) {
	l.expire(now)
	for t := l.firstTicket(now); t != nil && l.blocker() == nil && !now.Before(l.turnEnds); t = l.firstTicket(now) {
		// After an error, the owner's next Try reports it.
		if h, err := t.client.acquire(l, t.request, now); err == nil {
			// The hold ends when the ticket would have, so that the delays that stopped
			// waiters cause do not add up.
			h.expires, h.handoff = t.expires(), t
		}
		l.dequeue(t.request.Owner)
	}
	s.schedule(l, now)
}

// schedule arranges for settle to run when l becomes free without a request. The timer
// exists only while a ticket is watched.
func (s *Server) schedule(l *lock, now time.Time) {
	if l.ticketWatchers == 0 || len(l.queue.tickets) == 0 {
		if l.timer != nil {
			l.timer.Stop()
			l.timer = nil
		}
		return
	}
	due := l.turnEnds
	if h := l.blocker(); h != nil {
		due = h.expires
	}
	if l.timer != nil {
		l.timer.Reset(due.Sub(now))
		return
	}
	l.timer = time.AfterFunc(due.Sub(now), func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.settle(l, time.Now())
	})
}
