package engine

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// When a store's data is erased or replaced, a held lock looks free, but its holder works on until
// its deadline. A client that was waiting can tell, and then stays out: all its calls for the name
// are refused until that deadline has certainly passed, or until the store admits a recheck.
//
// A waiter does not stay out in these cases. Package redisstore lists further ones.
//   - Only the holder's key, node or SQLite row is deleted. That looks like a release.
//   - An operator has run holdfast unlock --now, which never counts as a loss of data.
//   - The restored data still has the lock, and the lock is then released. On SQLite and etcd,
//     the waiter stays out even then.
//   - The holder had finished its work, and only AtLeast kept the lock. A waiter further back in
//     the queue may not have learned of a brief AtLeast, and is then delayed all the same.

// stayOuts has the names whose holds were erased.
type stayOuts struct {
	used atomic.Bool // saves the mutex while there are none

	mu      sync.Mutex
	byName  map[string]*stayOut
	sweepAt int
}

type stayOut struct {
	cause     *driver.Busy // the reply with the highest token
	until     time.Time
	recheckAt time.Time
}

// start stays out for b.Left, unless the client already does so for longer. It reports whether
// that is news, which it is not if several calls notice one loss.
func (s *stayOuts) start(name string, b *driver.Busy) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.used.Swap(true) {
		s.byName = make(map[string]*stayOut)
	}
	now := time.Now()
	if len(s.byName) >= s.sweepAt {
		maps.DeleteFunc(s.byName, func(_ string, h *stayOut) bool { return h.until.Before(now) })
		s.sweepAt = 2 * len(s.byName)
	}
	h, until := s.byName[name], now.Add(b.Left)
	if h == nil || !h.until.After(now) {
		s.byName[name] = &stayOut{b, until, now.Add(b.Recheck)}
		return true
	}
	if b.Token > h.cause.Token {
		h.cause = b
	}
	longer := until.Sub(h.until) > time.Second
	h.until = clock.Later(h.until, until)
	return longer
}

// check returns the reply to a request while the client stays out, or else nil. If recheck is set,
// the request should ask the store instead.
func (s *stayOuts) check(name string) (refusal *driver.Busy, recheck bool) {
	if !s.used.Load() {
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	h, now := s.byName[name], time.Now()
	if h == nil || !h.until.After(now) {
		s.removeLocked(name)
		return nil, false
	}
	refusal = new(*h.cause)
	refusal.Left = h.until.Sub(now)
	if refusal.Recheck <= 0 || now.Before(h.recheckAt) {
		return refusal, false
	}
	h.recheckAt = now.Add(refusal.Recheck)
	return refusal, true
}

// end stops staying out, unless another call has meanwhile missed a hold after token.
func (s *stayOuts) end(name string, token int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.byName[name]; h != nil && h.cause.Token <= token {
		s.removeLocked(name)
	}
}

func (s *stayOuts) removeLocked(name string) {
	delete(s.byName, name)
	update(&s.used, len(s.byName) > 0)
}

// stayOutPause returns the pause after a reply that has Erased set.
func stayOutPause(b *driver.Busy) pause {
	if b.Recheck > 0 {
		return pause{delay: min(b.Left, b.Recheck)}
	}
	return pause{delay: b.Left}
}

// checkStayOut returns the *driver.Busy that replaces the next request, or nil. It may turn that
// request into a recheck.
func (r *requester) checkStayOut() error {
	refusal, recheck := r.engine.stayOuts.check(r.key.Name)
	switch {
	case recheck:
		r.after = refusal
	case refusal != nil:
		return refusal
	case r.rechecks(): // A recheck has failed, and is no longer needed.
		r.after = nil
	}
	return nil
}

func (r *requester) rechecks() bool { return r.after != nil && r.after.Erased }

// recordAdmission is called when the store has granted or queued a request as usual.
func (r *requester) recordAdmission() {
	if r.rechecks() {
		r.engine.stayOuts.end(r.key.Name, r.after.Token)
	}
}

// recordRest notes whether b describes a minimum hold, which needs no protection. That counts only
// if the next request comes before the lock can have had a new holder.
func (r *requester) recordRest(b *driver.Busy) {
	r.rested, r.restEnd = false, time.Time{}
	if b.Resting {
		r.restEnd = time.Now().Add(b.Left - r.latency)
		if b.Position == 1 { // Its ticket keeps the lock for it.
			r.restEnd = r.restEnd.Add(time.Second)
		}
	}
}

// stayOut completes a reply that has Erased set, and keeps the client's other calls out too.
func (r *requester) stayOut(b *driver.Busy) {
	e, now := r.engine, time.Now()
	if last := r.after; last != nil {
		b.Owner, b.Kind = last.Owner, last.Kind
	}
	resting := b.Resting
	b.Resting = false
	e.floors.raise(r.key.Name, b.Token, now)
	switch {
	case r.rechecks():
		b.Left = max(0, r.after.Left-r.latency)
	case resting && r.rested:
		b.Left = 0
	case e.stayOuts.start(r.key.Name, b):
		held := busyError(r.key.Kind, b, now, nil)
		e.emit(r.values, Event{Kind: StayingOut, Name: r.key.Name, LockKind: r.key.Kind, Err: held})
	}
}
