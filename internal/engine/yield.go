package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine/fairness"
)

// recordHoldLocked accounts for a hold that has just ended, and reports whether the client
// starts to yield. Only a contended lock gets the state, which saves memory.
func (q *queue) recordHoldLocked(h *hold, r driver.Released) bool {
	if q.key.fairCall != 0 || q.key.Kind != driver.Mutex { // the store keeps their order
		return false
	}
	if h.engine.queuesAll() { // waiters with tickets get their turns from the store
		r.Waiters = r.Unqueued
	}
	if q.fairness == nil {
		if r.Waiters == 0 {
			return false
		}
		q.fairness = new(fairness.State)
	}
	requested := h.engine.clock.ToSystem(h.granted).Add(-h.latency)
	now := time.Now()
	startsYield := q.fairness.RecordHold(requested, now, r, h.engine.profile.MaxPoll)
	if !h.engine.queuesAll() {
		q.fairness.LimitTurn(requested, now, r.Waiters)
	}
	return startsYield
}

func (s *queueSet) yieldDelay(q *queue) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.fairness == nil {
		return 0
	}
	return q.fairness.Delay(time.Now())
}

func (s *queueSet) recordWake(q *queue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status.current = false
	if q.fairness == nil {
		q.fairness = new(fairness.State)
	}
	q.fairness.RecordFree(time.Now())
}

// recordDetach makes the client race at random until its next grant.
func (s *queueSet) recordDetach(key Key) {
	if s.engine.queuesAll() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.getLocked(queueKey{Key: key})
	q.fairness = fairness.Detached(time.Now())
}

// recordStall makes the client pause before its next request.
func (s *queueSet) recordStall(key Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.getLocked(queueKey{Key: key}).fairness = fairness.Stalled(time.Now())
}
