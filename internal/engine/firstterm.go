package engine

import "time"

// A store may limit a direct hand-off to a short first term, so that a waiter that has failed
// does not block the lock for a whole TTL. A lease on such a grant saves a request, but has a
// near deadline until it is renewed. That suits only brief holds, so any other caller confirms
// the grant, which raises it to the whole TTL.

const (
	// briefHold is the time after which a first term is renewed.
	briefHold = 100 * time.Millisecond

	// minFirstTerm is how much of a first term must be left for a caller. It has to cover that
	// renewal.
	minFirstTerm = 900 * time.Millisecond
)

// hasFirstTerm reports whether a notified grant for c is shorter than its TTL.
func (e *Engine) hasFirstTerm(c HoldConfig) bool {
	return e.profile.FirstTerm > 0 && e.profile.FirstTerm < c.TTL
}

// acceptsNotified reports whether a request for c may be answered with a notified grant.
func (e *Engine) acceptsNotified(c HoldConfig) bool {
	if c.NoRenew || c.MinHold > 0 { // they need their TTL in full
		return false
	}
	return !e.hasFirstTerm(c) || e.expectsBriefHold() && e.profile.FirstTerm-c.margin(c.TTL, 0) > minFirstTerm+briefHold
}

// recordHoldTime notes how long a hold has lasted, as a forecast for the next one.
func (e *Engine) recordHoldTime(h *hold) {
	if e.profile.FirstTerm == 0 {
		return
	}
	var until int64
	if now := e.clock.Now(); now.Sub(h.granted) < briefHold {
		until = now.Add(e.profile.FirstTerm).UnixNano()
	}
	e.briefUntil.Store(until)
}

// expectsBriefHold reports whether the last hold was brief and recent. A client that locks
// less often gains nothing from one request less.
func (e *Engine) expectsBriefHold() bool { return e.clock.Now().UnixNano() < e.briefUntil.Load() }

// startFirstTerm gives a new hold the margin of its whole TTL, and an early renewal.
func (h *hold) startFirstTerm() {
	v := &h.validity
	v.deadline, v.renewAt = v.expiry.Add(-h.cfg.margin(h.cfg.TTL, v.skew)), h.granted.Add(briefHold)
	h.firstTerm = true
}

// minUsable returns how much time h must have left to be given to a caller.
func (h *hold) minUsable() time.Duration {
	if h.firstTerm {
		return minFirstTerm
	}
	return h.timing().minUsable()
}
