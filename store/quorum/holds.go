package quorum

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// holdTable maps owner IDs to the dispatchers of granted holds. A hold is listed under
// the owner ID of the caller's request and under the one stored on the nodes.
type holdTable struct {
	mu      sync.Mutex // guards the following; locked before dispatcher.mu
	byOwner map[string]*dispatcher
	sweepAt int // size of byOwner that triggers the next sweep
}

const minSweep = 64

// find returns the dispatcher of the owner's hold on a lock, or nil.
func (h *holdTable) find(name, owner string) *dispatcher {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.byOwner[owner]; d != nil && d.name == name {
		return d
	}
	return nil
}

// add lists d until it is removed, or swept some time after its deadline.
func (h *holdTable) add(d *dispatcher, owners ...string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.byOwner) >= h.sweepAt {
		h.sweep(time.Now().Add(-time.Minute))
		h.sweepAt = max(minSweep, 2*len(h.byOwner))
	}
	for _, owner := range owners {
		h.byOwner[owner] = d
	}
	d.owners = owners
}

func (h *holdTable) remove(d *dispatcher) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, owner := range d.owners {
		delete(h.byOwner, owner)
	}
}

// sweep removes unreleased holds that expired before t.
func (h *holdTable) sweep(t time.Time) {
	for owner, d := range h.byOwner {
		d.mu.Lock()
		if d.attempt.Deadline().Before(t) {
			delete(h.byOwner, owner)
		}
		d.mu.Unlock()
	}
}

// dispatcherFor returns the dispatcher that acquired h. If h came from another client
// or was never granted, it returns a new one that addresses all nodes.
func (s *Store) dispatcherFor(h driver.Hold) *dispatcher {
	if d := s.holds.find(h.Name, h.Owner); d != nil {
		return d
	}
	a := protocol.NewAttempt(len(s.nodes), h.Owner, h.TTL, s.tokens.next)
	a.Adopt(h.Token)
	return &dispatcher{s: s, name: h.Name, attempt: a}
}
