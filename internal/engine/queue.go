package engine

import (
	"container/list"
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// queueSet holds a first-in, first-out queue of waiters for each lock. A queue runs at
// most one acquisition, so a thousand waiters load the store no more than one.
type queueSet struct {
	engine *Engine

	mu      sync.Mutex // guards the fields below and all queues
	byKey   map[Key]*queue
	sweepAt int // the number of queues at which idle ones are removed
	closed  bool
}

// queue is the client's state for one lock. The acquisition belongs to the queue,
// because any waiter may be canceled at any time.
type queue struct {
	key        Key
	waiters    list.List          // of *waiter
	held       *hold              // while it is set, no request is sent
	acquiring  bool               // an acquisition is running
	cancelWait context.CancelFunc // interrupts the acquisition's wait; may be nil
	fairness   *fairness          // nil until the lock is contended
	status     storeStatus
	outcomes   uint64 // counts the attempts that ended with a holder or an error
	overdue    bool   // some waiter may be overdue
}

// waiter is one call of Lock.
type waiter struct {
	queue  *queue
	cfg    HoldConfig
	values context.Context // the caller's context without its cancellation
	since  time.Time
	elem   *list.Element // nil once dequeued
	ready  chan result   // capacity 1

	failIfFull   bool   // see WaitLimits
	firstOutcome uint64 // the value of queue.outcomes once its first attempt is complete
	overdue      bool   // its deadline has passed, so the next outcome ends its wait
}

type result struct {
	hold *hold
	err  error
}

const minQueueSweep = 64

func newQueueSet(e *Engine) *queueSet {
	return &queueSet{engine: e, byKey: make(map[Key]*queue), sweepAt: minQueueSweep}
}

// enqueue adds a waiter. If inline is set and the queue needs an acquisition, enqueue
// returns one, which the caller must run.
func (s *queueSet) enqueue(ctx context.Context, key Key, cfg HoldConfig, limits WaitLimits, inline bool) (*waiter, *acquisition, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, nil, driver.ErrClosed
	}
	q := s.getLocked(key)
	if limits.MaxWaiters > 0 && q.waiters.Len() >= limits.MaxWaiters {
		return nil, nil, &HeldError{Cause: lockerr.ErrTooManyWaiters}
	}
	w := &waiter{
		queue: q, cfg: cfg, values: context.WithoutCancel(ctx), since: time.Now(), ready: make(chan result, 1),
		failIfFull: limits.FailIfFull, firstOutcome: q.firstOutcomeLocked(),
	}
	w.elem = q.waiters.PushBack(w)
	if inline && q.held == nil && !q.acquiring {
		q.acquiring = true
		return w, &acquisition{engine: s.engine, queue: q, callerWaiter: w}, nil
	}
	s.maybeAcquireLocked(q)
	return w, nil, nil
}

// maybeAcquireLocked starts an acquisition if q needs one.
func (s *queueSet) maybeAcquireLocked(q *queue) {
	if q.waiters.Len() == 0 || q.held != nil || q.acquiring {
		return
	}
	a := &acquisition{engine: s.engine, queue: q}
	q.acquiring = s.engine.tasks.startAcquisition(a.run)
}

// cancel removes w and releases a grant that was delivered to it at the same time.
func (s *queueSet) cancel(w *waiter) {
	q := w.queue
	s.mu.Lock()
	w.dequeueLocked()
	q.stopIfEmptyLocked()
	s.maybeRemoveLocked(q)
	s.mu.Unlock()
	select {
	case r := <-w.ready:
		if r.hold != nil {
			r.hold.discard()
		}
	default:
	}
}

// dequeue removes a canceled waiter early, so that no further request is sent for it.
func (s *queueSet) dequeue(w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.dequeueLocked()
}

func (w *waiter) dequeueLocked() {
	if w.elem != nil {
		w.queue.waiters.Remove(w.elem)
		w.elem = nil
	}
}

// failLocked ends the wait of a queued waiter with err.
func (w *waiter) failLocked(err error) {
	w.dequeueLocked()
	w.queue.stopIfEmptyLocked()
	w.ready <- result{err: err}
}

// stopIfEmptyLocked interrupts an acquisition that no waiter needs.
func (q *queue) stopIfEmptyLocked() {
	if q.waiters.Len() == 0 && q.cancelWait != nil {
		q.status.current = false
		q.cancelWait()
	}
}

// next returns the waiter to send a request for. If it returns nil, the acquisition
// must end.
func (s *queueSet) next(q *queue) *waiter {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.waiters.Len() == 0 || q.held != nil {
		q.acquiring = false
		q.status = storeStatus{} // it would be stale for the next waiter
		s.maybeRemoveLocked(q)
		return nil
	}
	return q.waiters.Front().Value.(*waiter)
}

// runWait calls wait with a context that is canceled when q becomes empty.
func (s *queueSet) runWait(ctx context.Context, q *queue, wait waitFunc) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.mu.Lock()
	q.cancelWait = cancel
	q.stopIfEmptyLocked()
	s.mu.Unlock()
	wait(ctx)
}

// deliver wakes the first waiter whose configuration matches h and gives it h. It
// reports whether there was such a waiter.
func (s *queueSet) deliver(q *queue, h *hold) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.status = storeStatus{}
	for e := q.waiters.Front(); e != nil; e = e.Next() {
		w := e.Value.(*waiter)
		if w.cfg != h.cfg {
			continue
		}
		w.dequeueLocked()
		h.values = w.values // the request may have been sent for another waiter
		s.setHeldLocked(q, h)
		w.ready <- result{hold: h}
		return true
	}
	return false
}

// setHeld records a hold that bypassed the queue.
func (s *queueSet) setHeld(key Key, h *hold) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.getLocked(key)
	q.status = storeStatus{}
	s.setHeldLocked(q, h)
}

func (s *queueSet) setHeldLocked(q *queue, h *hold) {
	q.held, h.queue = h, q
	q.fairness.recordGrant()
	s.engine.track(h)
	q.recordOutcomeLocked()
}

// clearHeld lets the next waiter proceed after h was released or passed its deadline.
func (s *queueSet) clearHeld(h *hold, r driver.Released) {
	q := h.queue
	if q == nil {
		return
	}
	s.mu.Lock()
	yielded := false
	if q.held == h {
		q.held = nil
		if !s.engine.profile.Queue { // a queue in the store is already fair
			requested := s.engine.clock.ToSystem(h.granted).Add(-h.latency)
			yielded = q.recordHoldLocked(requested, r)
		}
		if q.waiters.Len() > 0 {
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
	q.failLocked(err)
}

func (q *queue) failLocked(err error) {
	q.forEachLocked(func(w *waiter) { w.failLocked(err) })
}

// forEachLocked calls f for each waiter. f may dequeue that waiter.
func (q *queue) forEachLocked(f func(*waiter)) {
	for e := q.waiters.Front(); e != nil; {
		w := e.Value.(*waiter)
		e = e.Next()
		f(w)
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
func (s *queueSet) getLocked(key Key) *queue {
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
	if q.idleLocked() && q.fairness.lastUpdate().IsZero() && s.byKey[q.key] == q {
		delete(s.byKey, q.key)
	}
}

// sweepLocked removes the idle queues whose fairness state is too old to matter.
func (s *queueSet) sweepLocked() {
	now := time.Now()
	for key, q := range s.byKey {
		if q.idleLocked() && now.Sub(q.fairness.lastUpdate()) > time.Second {
			delete(s.byKey, key)
		}
	}
	s.sweepAt = max(minQueueSweep, 2*len(s.byKey))
}

func (q *queue) idleLocked() bool {
	return q.waiters.Len() == 0 && q.held == nil && !q.acquiring
}
