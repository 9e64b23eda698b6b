package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Local hand-off passes a hold from one caller to the next without a request. Each caller
// gets the next token of a block that the grant reserved.
//
// Only calls that were waiting when the block was requested can receive the hold. A later
// call needs a token above that of every grant before it, and the store may have lost this
// hold and granted the lock again in the meantime.

// handoffWindow is how long after its grant a hold may be passed on. It limits the delay
// for other clients, and the time in which an Unlock does not check the hold in the store.
const handoffWindow = 10 * time.Millisecond

// turn is the current caller's use of a hold. It is guarded by hold.mu.
type turn struct {
	token   int64
	next    int64         // the first spare token
	start   time.Duration // since the grant
	spare   int16         // tokens left for later callers
	refills int8          // how many more blocks the hold may request
	limited bool          // see Handle.StartMaxHold
	brief   bool          // the caller unlocked within handoffWindow

	reportedEnd bool // see Event.Ends
}

// allowsLocalHandoff reports whether holds may be passed on. The limits of NoRenew,
// MaxHold and MinHold count from the grant, so each caller needs its own.
func (c HoldConfig) allowsLocalHandoff() bool {
	return !c.NoHandoff && !c.Fair && !c.NoRenew && c.MaxHold == 0 && c.MinHold == 0
}

// minBlockLimit is the size up to which a block covers all waiters. Unused tokens bring a store
// ahead of its clock, so a block is larger only after earlier ones were used up.
const minBlockLimit = 64

// nextBlockLimit returns the limit that follows a hold with the given last turn, or 0 if that
// turn was too long for a block to be of use.
func nextBlockLimit(limit int16, last turn) int16 {
	switch {
	case !last.brief:
		return 0
	case last.spare == 0:
		return min(max(2*limit, minBlockLimit), driver.MaxBlock)
	}
	return max(limit/2, minBlockLimit)
}

// planBlock returns the number of tokens to request, and the number of the last waiter
// that may use one. A block is useless if the first caller outlasts handoffWindow, so it
// is requested only after a brief turn.
func (s *queueSet) planBlock(q *queue, cfg HoldConfig) (size int, lastWaiter uint64) {
	if !s.engine.profile.Blocks || !cfg.allowsLocalHandoff() {
		return 1, 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := q.waiters.first; w != nil && size < int(q.blockLimit); w = w.next {
		if w.cfg != cfg {
			break
		}
		size, lastWaiter = size+1, w.number
	}
	return max(size, 1), lastWaiter
}

// canPassLocked reports whether h has a token and time for another caller.
func (h *hold) canPassLocked(now time.Time) bool {
	return h.turn.spare > 0 && h.fitsAnotherTurnLocked(now)
}

func (h *hold) fitsAnotherTurnLocked(now time.Time) bool {
	return h.cause == nil && now.Sub(h.granted) < handoffWindow &&
		h.validity.deadline.Sub(now) >= h.timing().minUsable()
}

// hasSuccessor reports whether a waiter may receive h.
func (s *queueSet) hasSuccessor(h *hold) bool {
	if h.lastWaiter.Load() == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return h.queue.successorLocked(h) != nil
}

func (q *queue) successorLocked(h *hold) *waiter {
	if q.held != h || q.waiters.len == 0 {
		return nil
	}
	if w := q.waiters.first; w.number <= h.lastWaiter.Load() {
		return w
	}
	return nil
}

// pass gives h, which has no handles, to its successor. It reports whether there still is
// one. The receiver checks h like a new grant.
func (s *queueSet) pass(h *hold, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := h.queue.successorLocked(h)
	if w == nil {
		return false
	}
	h.mu.Lock()
	h.turn = turn{token: h.turn.next, next: h.turn.next + 1, start: now.Sub(h.granted), spare: h.turn.spare - 1, refills: h.turn.refills}
	h.values = w.values
	h.mu.Unlock()
	w.dequeueLocked()
	w.wake(result{hold: h})
	return true
}

// passOn ends the turn of a caller that has unlocked h.
func (h *hold) passOn(now time.Time) {
	h.emit(Released, nil)
	if !h.engine.queues.pass(h, now) {
		h.discard()
	}
}
