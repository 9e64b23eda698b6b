package drillcmd

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

const (
	tick      = 100 * time.Millisecond // how often the clock is read at least
	longStall = time.Second            // a stall that is reported, and may break connections
)

// health tells the store's interruptions from the stalls of this process.
//
// Trouble is a request that failed or was slow. An interruption lasts from the start of the first
// such request to the end of the last one. A stall is a gap between two readings of the clock.
// The ledger's mutex guards all fields.
type health struct {
	plan plan
	emit func(event)

	now        time.Time // the latest reading, on a clock that counts a suspend
	inFlight   map[*request]struct{}
	open       *interruption
	troubleAt  time.Time // the latest trouble
	stallAt    time.Time // the end of the latest long stall
	quarantine time.Time // the latest request that a quarantine refused
	opensAt    time.Time // the end of the latest time in which the store has waited for its holders

	interruptions int
	longest       time.Duration
	stalled       time.Duration // the sum of all stalls
	blurred       bool          // stalls came too near to an interruption to measure it
	noConnection  bool          // the store has refused a request at its limit of connections
}

type request struct {
	sent    time.Time
	stalled time.Duration // health.stalled when it was sent
	timed   bool          // false if it may have to connect first
}

type interruption struct {
	first request
	pause time.Duration // without the stalls
	cause error         // of the latest failure, or nil
}

// readClock advances h.now. Every judgment begins with it, so a stall is known before its effects.
func (h *health) readClock() {
	now := clock.SuspendAware().Now()
	stall := now.Sub(h.now) - tick
	h.now = now
	if stall < tick {
		return
	}
	h.stalled += stall
	if stall >= longStall {
		h.stallAt = now
		h.emit(event{Event: "stalled", ago: stall, Duration: lockjson.Seconds(stall), Message: "the drill itself stood still for " + seconds(stall)})
	}
	h.noteBlur()
}

// noteBlur notes if the stalls within an interruption add up to a long one.
func (h *health) noteBlur() {
	if h.open != nil && h.stalled-h.open.first.stalled >= longStall {
		h.blurred = true
	}
}

func (h *health) send(timed bool) *request {
	r := &request{sent: h.now, stalled: h.stalled, timed: timed && h.now.After(h.opensAt)}
	h.inFlight[r] = struct{}{}
	return r
}

func (h *health) receive(r *request, err error) {
	delete(h.inFlight, r)
	switch {
	case errors.Is(err, driver.ErrQuarantine):
		if h.now.Sub(h.quarantine) > recoveryLimit {
			h.emit(event{Event: "quarantine", Message: "no lock is granted until the servers' quarantine ends"})
		}
		h.quarantine = h.now
	case isFailure(err):
		h.noteTrouble(r, err)
	case h.isSlow(r):
		h.noteTrouble(r, nil)
	}
}

// hear records the failure of a request that a client sent by itself, at an unknown time. Soon
// after an interruption, that is a late timeout, and no new interruption.
func (h *health) hear(err error) {
	if h.open != nil || h.now.Sub(h.troubleAt) >= h.plan.settle() {
		h.receive(h.send(false), err)
	}
}

// noteRecovery records that the store grants nothing for d, so that holders can return. It renews
// meanwhile, so the requests that wait for it must not raise the advised TTL.
func (h *health) noteRecovery(d time.Duration) {
	h.opensAt = h.now.Add(d)
	for r := range h.inFlight {
		r.timed = false
	}
}

// isFailure reports whether err means that the store did not serve a request.
func isFailure(err error) bool {
	return !lockerr.IsAny(err, nil, holdfast.ErrHeld, holdfast.ErrLost, holdfast.ErrRevoked)
}

// age returns the time since r was sent, without the stalls.
func (h *health) age(r *request) time.Duration { return h.now.Sub(r.sent) - (h.stalled - r.stalled) }

func (h *health) isSlow(r *request) bool { return r.timed && h.age(r) > h.plan.slow }

func (h *health) noteTrouble(r *request, cause error) {
	if h.open == nil {
		sinceStall := r.sent.Sub(h.stallAt)
		if sinceStall < recoveryLimit { // The stall has let requests and sessions time out.
			return
		}
		h.blurred = h.blurred || sinceStall < 2*recoveryLimit // It may have begun earlier.
		h.open = &interruption{first: *r}
		h.interruptions++
		h.emit(interruptedEvent(h.now.Sub(r.sent), cause, h.plan.slow))
	}
	if cause != nil {
		h.open.cause = cause
	}
	if errors.Is(cause, lockerr.ErrConnectionLimit) {
		h.noConnection = true
	}
	h.troubleAt = h.now
	h.open.pause = h.age(&h.open.first)
	h.noteBlur()
	h.longest = max(h.longest, h.open.pause)
}

// review notices the requests that hang, and the end of an interruption.
func (h *health) review() {
	undecided := false
	for r := range h.inFlight {
		if h.isSlow(r) {
			h.noteTrouble(r, nil)
		}
		undecided = undecided || r.sent.Sub(h.troubleAt) < h.plan.quiet()
	}
	if h.open != nil && !undecided && h.now.Sub(h.troubleAt) >= h.plan.quiet() {
		h.emit(recoveredEvent(h.now.Sub(h.troubleAt), h.open))
		h.open = nil
	}
}

// calmSince returns the time since which both the store and this process have worked.
func (h *health) calmSince() time.Time {
	if h.open != nil {
		return h.now
	}
	return clock.Later(clock.Later(h.troubleAt, h.opensAt), clock.Later(h.stallAt, h.quarantine))
}

// causedByStall reports whether a stall, rather than the store, explains that a lease has run out.
func (h *health) causedByStall(ttl time.Duration) bool {
	stalled := h.now.Sub(h.stallAt) < ttl
	longOutage := h.open != nil && h.open.pause > ttl/3
	return stalled && !longOutage
}
