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
	values, turn := h.values, h.turn
	ends := !turn.reportedEnd && (kind == Released || kind == Lost || kind == Leaked)
	h.turn.reportedEnd = turn.reportedEnd || ends
	h.mu.Unlock()
	h.engine.emit(values, Event{
		Kind: kind, Name: h.record.Name, Owner: h.record.Owner, Token: turn.token,
		Err: err, Held: h.engine.clock.Now().Sub(h.granted) - turn.start, LockKind: h.record.Kind, Ends: ends,
	})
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
		}
	}
}
