package engine

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Event is the engine's form of holdfast.Event.
type Event struct {
	Kind  EventKind
	Name  string
	Owner string // the full owner ID, which the root package shortens
	Token int64
	Err   error
	Held  time.Duration

	LockKind driver.Kind
	Ends     bool
}

// EventKind is the type of an Event.
type EventKind uint8

// The root package maps these kinds to its own and documents them.
const (
	AcquireFailed EventKind = iota
	Released
	RenewedLate
	RenewalFailed
	Lost
	ReleasedInBackground
	Leaked
	Yielded
	SubscriptionUp
	SubscriptionDown
	StayingOut // Err is a *HeldError
)

// emit calls the observer. The caller must not hold a mutex.
func (e *Engine) emit(ctx context.Context, ev Event) {
	if e.observer != nil {
		e.observer(ctx, ev)
	}
}

func (h *hold) emit(kind EventKind, err error) {
	if h.engine.observer == nil {
		return
	}
	h.mu.Lock()
	values, ev := h.values, h.eventLocked(kind, err)
	h.mu.Unlock()
	h.engine.emit(values, ev)
}

// emitLaterLocked returns the callback that emits an event as of now.
func (h *hold) emitLaterLocked(kind EventKind, err error) callbacks {
	values, ev := h.values, h.eventLocked(kind, err)
	return callbacks{func() { h.engine.emit(values, ev) }}
}

// eventLocked returns an event that the caller must emit.
func (h *hold) eventLocked(kind EventKind, err error) Event {
	ends := !h.turn.reportedEnd && (kind == Released || kind == Lost)
	h.turn.reportedEnd = h.turn.reportedEnd || ends
	held := h.engine.clock.Now().Sub(h.granted)
	if !h.turn.limited { // otherwise this is the only turn, and start is that of MaxHold
		held -= h.turn.start
	}
	return Event{
		Kind: kind, Name: h.record.Name, Owner: h.record.Owner, Token: h.turn.token,
		Err: err, Held: held, LockKind: h.record.Kind, Ends: ends,
	}
}

// Notify handles an event that the store pushed.
func (e *Engine) Notify(ev driver.Event) {
	switch ev.Kind {
	case driver.SubscriptionUp:
		e.emit(context.Background(), Event{Kind: SubscriptionUp, Err: ev.Err})
	case driver.SubscriptionDown:
		e.emit(context.Background(), Event{Kind: SubscriptionDown, Err: ev.Err})
	case driver.Lost, driver.Revoked:
		cause := driver.ErrRevoked
		if ev.Kind == driver.Lost {
			cause = lostInStore(ev.Err)
		}
		if h := e.holds.find(ev.Name, ev.Owner); h != nil {
			h.end(cause)
			h.noteReport()
		}
	}
}
