package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// fairGroup is the client's waiting fair calls for one lock. Each has a queue of its own,
// and so its own ticket in the store. They send their first requests one at a time, which
// keeps their order. A burst of requests for one lock could also time out in the store.
//
// Readers, writers and calls for permits are fair calls too. The kinds that share a lock send
// several requests at once, because they can be granted together.
//
// It is guarded by queueSet.mu.
type fairGroup struct {
	calls   int
	sending int      // the number of calls whose first request is in flight
	backlog []*queue // the calls behind them

	busy   *driver.Busy // the latest holder, for calls that give up in the backlog; may be nil
	busyAt time.Time

	recovery *lockerr.Recovery // the latest that has refused a request; may be nil
}

// maxSharedSending limits the first requests in flight for one read lock or semaphore.
const maxSharedSending = 64

// canSend reports whether another call of the given kind may send its first request.
func (g *fairGroup) canSend(kind driver.Kind) bool {
	return g.sending == 0 || (kind == driver.Read || kind == driver.Permit) && g.sending < maxSharedSending
}

// addFairQueueLocked returns a new queue for a fair call, which must later call endFairCall.
func (s *queueSet) addFairQueueLocked(key Key) *queue {
	g := s.fairGroups[key]
	if g == nil {
		g = new(fairGroup)
		s.fairGroups[key] = g
	}
	g.calls++
	s.lastFairCall++
	q := s.getLocked(queueKey{key, s.lastFairCall})
	if g.canSend(key.Kind) {
		g.sending, q.sending = g.sending+1, true
	} else {
		g.backlog, q.backlogOf = append(g.backlog, q), g
	}
	return q
}

// endFairCall records that a fair call no longer waits.
func (s *queueSet) endFairCall(q *queue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.advanceFairLocked(q)
	g := s.fairGroups[q.key.Key]
	if g.calls--; g.calls == 0 {
		delete(s.fairGroups, q.key.Key)
	}
}

// advanceFairLocked starts the next call in the backlog if it was waiting for q. After an
// error it starts all of them, so that each learns of an outage in time.
func (s *queueSet) advanceFairLocked(q *queue) {
	if !q.sending {
		return
	}
	g := s.fairGroups[q.key.Key]
	g.sending, q.sending = g.sending-1, false
	if q.status.busy != nil {
		g.busy, g.busyAt = q.status.busy, q.status.busyAt
	}
	for len(g.backlog) > 0 && (g.canSend(q.key.Kind) || q.status.err != nil) {
		next := g.backlog[0]
		g.backlog[0], g.backlog = nil, g.backlog[1:]
		if next.overdue && q.status.busy != nil {
			next.recordOutcomeLocked() // the reply to q counts as its first attempt
			s.maybeRemoveLocked(next)
		}
		if next.waiters.len > 0 {
			g.sending, next.sending, next.backlogOf = g.sending+1, true, nil
			s.maybeAcquireLocked(next)
		}
	}
}
