package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// An Event describes something that happened to a lock. Fields that do not apply are zero.
type Event struct {
	Kind   EventKind
	Name   string
	Owner  string // the first 8 characters of Client.ID
	Token  int64
	Err    error         // the cause of a failure
	Waited time.Duration // the time since the call, for Acquired, Waited and Deadlocked
	Held   time.Duration // the time since the grant

	// Until is the next tick or the end of the period, for StandingBy. For StayingOut, it is the
	// latest time at which the client returns.
	Until time.Time

	// LockKind is the way in which the lock is held or wanted, as in Lease.Kind. All events
	// of one hold have the same, even after a downgrade.
	LockKind string

	// Nested marks an Acquired whose lease shares the hold of an outer lease.
	Nested bool

	// Ends marks the event that ends a hold: the first of Released and Lost. Each
	// Acquired that is not Nested has exactly one.
	Ends bool

	// Deadlock is the cycle that a Deadlocked event reports. It must not be modified.
	Deadlock *Deadlock
}

// A Monitor turns a client's events into metrics, traces or logs. The packages in the folder
// monitor provide them for Prometheus, OpenTelemetry and log/slog.
type Monitor interface {
	// Observe is called like Options.Observer, and also receives [Requested]. If the event
	// belongs to a call or its lease, ctx has the values of that call's context.
	Observe(ctx context.Context, e Event)
}

// EventKind is the type of an [Event].
type EventKind uint8

// The events that Options.Observer and Options.Monitors receive.
const (
	Acquired         EventKind = iota + 1 // a lease was granted
	AcquireFailed                         // a request of a waiting Lock failed; it is retried while a caller waits
	Waited                                // Lock or TryLock returned Err instead of a lease
	Released                              // Unlock finished; Err is nil if the lock was released or passed on
	RenewedLate                           // a renewal was confirmed more than a third of the TTL late
	RenewalFailed                         // a renewal failed; it is retried unless NoRenew is set
	Lost                                  // a lease ended before Unlock; Err is the cause
	GivenBack                             // an unused grant was released in the background
	Leaked                                // a hint: a lease was garbage collected without Unlock, and stays renewed
	StoodBack                             // this client delays its requests so that others get a turn
	SubscriptionUp                        // notifications from the store work again
	SubscriptionDown                      // notifications from the store failed; waiters poll
	Deadlocked                            // a waiting call is in a deadlock
	Requested                             // for monitors only: a call began; one Acquired or Waited follows
	StandingBy                            // a call of a Once has begun to wait for another client's attempt
	StayingOut                            // the store lost a lock that this client waited for; Err is a HeldError with Erased
)

var eventNames = [...]string{
	"unknown", "acquired", "acquire failed", "waited", "released", "renewed late", "renewal failed",
	"lost", "given back", "leaked", "stood back", "subscription up", "subscription down", "deadlocked", "requested",
	"standing by", "staying out",
}

// String returns the event's name in lower case.
func (k EventKind) String() string {
	if int(k) >= len(eventNames) {
		k = 0
	}
	return eventNames[k]
}

// observed reports whether anything receives the client's events.
func (c *Client) observed() bool { return c.opts.Observer != nil || len(c.opts.Monitors) > 0 }

// emit shortens e's owner ID and passes e to the observer and the monitors.
func (c *Client) emit(ctx context.Context, e Event) {
	if e.Owner != "" {
		e.Owner = ownerid.Short(e.Owner)
	}
	// An observer may treat every event that it does not know as a problem.
	if c.opts.Observer != nil && e.Kind != Requested {
		c.opts.Observer(ctx, e)
	}
	for _, m := range c.opts.Monitors {
		m.Observe(ctx, e)
	}
}

var engineEventKinds = [...]EventKind{
	engine.AcquireFailed:        AcquireFailed,
	engine.Released:             Released,
	engine.RenewedLate:          RenewedLate,
	engine.RenewalFailed:        RenewalFailed,
	engine.Lost:                 Lost,
	engine.ReleasedInBackground: GivenBack,
	engine.Leaked:               Leaked,
	engine.Yielded:              StoodBack,
	engine.SubscriptionUp:       SubscriptionUp,
	engine.SubscriptionDown:     SubscriptionDown,
	engine.StayingOut:           StayingOut,
}

func (c *Client) emitEngineEvent(ctx context.Context, e engine.Event) { c.emit(ctx, c.newEvent(e)) }

func (c *Client) newEvent(e engine.Event) Event {
	event := Event{Kind: engineEventKinds[e.Kind], Name: e.Name, Owner: e.Owner, Token: epoch.Add(e.Token, c.opts.Epoch), Err: e.Err, Held: e.Held, Ends: e.Ends}
	if e.Name != "" {
		event.LockKind = e.LockKind.String()
	}
	if held, ok := e.Err.(*engine.HeldError); ok {
		event.Err, event.Until = wrap("", e.Name, held), held.Until
	}
	return event
}
