package engine

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine/fairness"
)

// queueSet holds a first-in, first-out queue of waiters for each lock. A queue runs at
// most one acquisition, so a thousand waiters load the store no more than one.
type queueSet struct {
	engine *Engine

	mu      sync.Mutex // guards the fields below and all queues
	byKey   map[queueKey]*queue
	sweepAt int // the number of queues at which idle ones are removed
	closed  bool

	fairGroups   map[Key]*fairGroup
	lastFairCall uint64
}

// queueKey identifies a queue. A fair call has a queue of its own.
type queueKey struct {
	Key
	fairCall uint64 // 0 for the queue that all other calls share
}

// queue is the client's state for one lock. The acquisition belongs to the queue,
// because any waiter may be canceled at any time.
type queue struct {
	key        queueKey
	waiters    waiterList
	held       *hold           // while it is set, no request is sent
	cancelWait func()          // interrupts the acquisition's wait; may be nil
	fairness   *fairness.State // nil until the lock is contended
	backlogOf  *fairGroup      // set while a fair call may not send its first request
	status     storeStatus
	outcomes   uint64 // counts the attempts that ended with a holder or an error
	arrivals   uint64 // counts the waiters that were added
	acquiring  bool   // an acquisition is running
	sending    bool   // counted in fairGroup.sending
	overdue    bool   // some waiter may be overdue
	awaited    bool   // some waiter may have a function blocked
	blockLimit int16  // see nextBlockLimit
}

const minQueueSweep = 64

func (q *queue) needsAcquisitionLocked() bool {
	return q.waiters.len > 0 && q.held == nil && !q.acquiring && q.backlogOf == nil
}

// maybeAcquireLocked starts an acquisition if q needs one.
func (s *queueSet) maybeAcquireLocked(q *queue) {
	if !q.needsAcquisitionLocked() {
		return
	}
	a := &acquisition{engine: s.engine, queue: q}
	q.acquiring = s.engine.tasks.startAcquisition(a.run)
}

// stopIfEmptyLocked interrupts an acquisition that no waiter needs.
func (q *queue) stopIfEmptyLocked() {
	if q.waiters.len == 0 && q.cancelWait != nil {
		q.status.current = false
		q.cancelWait()
	}
}

// next returns the waiter to send a request for. If it returns nil, the acquisition
// must end.
func (s *queueSet) next(q *queue) *waiter {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.waiters.len == 0 || q.held != nil {
		q.acquiring, q.cancelWait = false, nil
		q.status = storeStatus{} // it would be stale for the next waiter
		s.maybeRemoveLocked(q)
		return nil
	}
	return q.waiters.first
}

// deliver wakes the first waiter whose configuration matches h and gives it h. It
// reports whether there was such a waiter.
func (s *queueSet) deliver(q *queue, h *hold) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{}
	for w := q.waiters.first; w != nil; w = w.next {
		if w.cfg != *h.cfg {
			continue
		}
		w.dequeueLocked()
		h.values = w.values // the request may have been sent for another waiter
		s.setHeldLocked(q, h)
		w.wake(result{hold: h})
		return true
	}
	return false
}

// setHeld records a hold that bypassed the queue.
func (s *queueSet) setHeld(key Key, h *hold) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.getLocked(queueKey{Key: key})
	q.status = storeStatus{}
	s.setHeldLocked(q, h)
}

func (s *queueSet) setHeldLocked(q *queue, h *hold) {
	q.held, h.queue = h, q
	q.fairness.RecordGrant()
	s.engine.track(h)
	q.recordOutcomeLocked()
}

// clearHeld lets the next waiter proceed after h was released or passed its deadline.
func (s *queueSet) clearHeld(h *hold, r driver.Released, last turn) {
	q := h.queue
	if q == nil {
		return
	}
	s.mu.Lock()
	yielded := false
	if q.held == h {
		q.held, q.blockLimit = nil, nextBlockLimit(q.blockLimit, last)
		yielded = q.recordHoldLocked(h, r)
		if q.waiters.len > 0 {
			// A waiter that gives up before the next reply reports h as the holder.
			q.status.busy = &driver.Busy{Owner: h.record.Owner, Kind: h.record.Kind, Left: -1}
		}
	}
	s.maybeAcquireLocked(q)
	s.maybeRemoveLocked(q)
	s.mu.Unlock()
	if yielded {
		h.emit(Yielded, nil)
	}
}

// fail wakes all of q's waiters with err.
func (s *queueSet) fail(q *queue, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status.err = err
	s.advanceFairLocked(q)
	q.failLocked(err)
}

func (q *queue) failLocked(err error) {
	q.forEachLocked(func(w *waiter) { w.failLocked(err) })
}

// forEachLocked calls f for each waiter. f may dequeue that waiter.
func (q *queue) forEachLocked(f func(*waiter)) {
	for w := q.waiters.first; w != nil; {
		next := w.next
		f(w)
		w = next
	}
}

// close fails all current and future waiters.
func (s *queueSet) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, q := range s.byKey {
		q.failLocked(driver.ErrClosed)
	}
}

// getLocked returns the queue for key, creating it if necessary.
func (s *queueSet) getLocked(key queueKey) *queue {
	q := s.byKey[key]
	if q == nil {
		if len(s.byKey) >= s.sweepAt {
			s.sweepLocked()
		}
		q = &queue{key: key}
		s.byKey[key] = q
	}
	return q
}

// maybeRemoveLocked removes q if it is idle and has no fairness state.
func (s *queueSet) maybeRemoveLocked(q *queue) {
	if q.idleLocked() && q.fairness.LastUpdate().IsZero() && s.byKey[q.key] == q {
		delete(s.byKey, q.key)
	}
}

// sweepLocked removes the idle queues whose fairness state is too old to matter.
func (s *queueSet) sweepLocked() {
	now := time.Now()
	for key, q := range s.byKey {
		if q.idleLocked() && now.Sub(q.fairness.LastUpdate()) > time.Second {
			delete(s.byKey, key)
		}
	}
	s.sweepAt = max(minQueueSweep, 2*len(s.byKey))
}

func (q *queue) idleLocked() bool {
	return q.waiters.len == 0 && q.held == nil && !q.acquiring
}
