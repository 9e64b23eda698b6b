package registry

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// A Hold is what a client knows about one of its holds. It is also the hold's driver.Hold.Proof,
// and so outlasts its place in the registry, which ends with the first attempt to release it.
//
// Its methods accept nil, which stands for a hold that this client has not acquired.
type Hold struct {
	name   string
	kind   driver.Kind // as granted; readers and writers share their scripts, so a downgrade changes nothing
	since  time.Time
	waited bool

	doubts   atomic.Int32 // see AddDoubt
	shadowed atomic.Bool  // see LacksShadow

	// The registry's mutex guards the fields below.
	token      int64
	expires    time.Time // of the entry; a minimum hold moves it
	validUntil time.Time // the hold does not expire earlier
	renewals   *renewals // nil before the first
	missing    bool      // the server lacked the hold before validUntil
	listed     bool      // included in the record
	resting    bool      // released, but kept until the minimum hold ends
}

// HoldOf returns the Hold of h, or nil.
func HoldOf(h driver.Hold) *Hold {
	own, _ := h.Proof.(*Hold)
	return own
}

// Find returns the Hold of owner, or nil.
func (r *Registry) Find(owner string) *Hold {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.holds[owner]
}

// SetShadowed records whether a request has given the hold a shadow.
func (h *Hold) SetShadowed(shadowed bool) {
	if h != nil && shadowed {
		h.shadowed.Store(true)
	}
}

// LacksShadow reports whether the hold is from before its server could evict.
func (h *Hold) LacksShadow() bool { return h != nil && !h.shadowed.Load() }

// AwaitedAt returns the time of the grant if the owner had to wait, and otherwise the zero time.
func (h *Hold) AwaitedAt() time.Time {
	if h == nil || !h.waited {
		return time.Time{}
	}
	return h.since
}

// AddDoubt records an event that may have let another owner in, such as a release or a downgrade.
func (h *Hold) AddDoubt() {
	if h != nil {
		h.doubts.Add(1)
	}
}

// RemoveDoubt undoes AddDoubt for a request that has had no effect.
func (h *Hold) RemoveDoubt() {
	if h != nil {
		h.doubts.Add(-1)
	}
}

// InDoubt reports whether any doubt remains.
func (h *Hold) InDoubt() bool { return h != nil && h.doubts.Load() > 0 }

// Missing records that the server does not have the hold of owner.
func (r *Registry) Missing(owner string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.holds[owner]; h != nil && clock.CertainlyBefore(time.Now(), h.validUntil) {
		h.missing = true
	}
}

// MayHaveExpired reports whether an expiry can explain why the server does not have h.
func (r *Registry) MayHaveExpired(h *Hold) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h == nil {
		return true
	}
	stillValid := clock.CertainlyBefore(time.Now(), h.validUntil)
	return !h.missing && !stillValid
}
