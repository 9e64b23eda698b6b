package engine

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// When a store's data is erased or replaced, a held lock looks free, but its holder works on until
// its deadline. A client that was waiting can tell, and then holds off: it sends no request for
// the name until that deadline has certainly passed.

// holdOffs has the names whose holds have vanished.
type holdOffs struct {
	used atomic.Bool // saves the mutex in all other clients

	mu      sync.Mutex
	byName  map[string]holdOff
	sweepAt int
}

type holdOff struct {
	owner string
	kind  driver.Kind
	until time.Time
}

// start holds off for d, unless the client already does so for longer.
func (s *holdOffs) start(name string, holder *driver.Busy, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.used.Swap(true) {
		s.byName = make(map[string]holdOff)
	}
	now := time.Now()
	if len(s.byName) >= s.sweepAt {
		maps.DeleteFunc(s.byName, func(_ string, h holdOff) bool { return h.until.Before(now) })
		s.sweepAt = 2 * len(s.byName)
	}
	if until := now.Add(d); until.After(s.byName[name].until) {
		s.byName[name] = holdOff{holder.Owner, holder.Kind, until}
	}
}

// refusal returns the *driver.Busy that answers a request while the client holds off, or nil.
func (s *holdOffs) refusal(name string) error {
	if !s.used.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.byName[name]
	if left := time.Until(h.until); left > 0 {
		return &driver.Busy{Owner: h.owner, Kind: h.kind, Left: left, Vanished: true}
	}
	return nil
}

// holdOff completes a reply that has Vanished set, and keeps the client's other calls out too.
func (r *requester) holdOff(b *driver.Busy) {
	if last := r.after; last != nil {
		b.Owner, b.Kind = last.Owner, last.Kind
	}
	r.engine.floors.raise(r.key.Name, b.Token, time.Now())
	r.engine.holdOffs.start(r.key.Name, b, b.Left)
}
