package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// An Event describes something that happened to a lock. Fields that do not apply are zero.
type Event struct {
	Kind   EventKind
	Name   string
	Owner  string // the first 8 characters of Client.ID
	Token  int64
	Err    error         // the cause of a failure
	Waited time.Duration // the time since the call, for Acquired and Waited
	Held   time.Duration // the time since the grant
}

// EventKind is the type of an [Event].
type EventKind uint8

// The events that Options.Observer receives.
const (
	Acquired         EventKind = iota + 1 // a lease was granted
	AcquireFailed                         // a request of a waiting Lock failed; it is retried while a caller waits
	Waited                                // Lock or TryLock returned Err instead of a lease
	Released                              // Unlock finished; Err is nil if the lock was released or passed on
	RenewedLate                           // a renewal was confirmed more than a third of the TTL late
	RenewalFailed                         // a renewal failed; it is retried unless NoRenew is set
	Lost                                  // a lease ended before Unlock; Err is the cause
	GivenBack                             // an unused grant was released in the background
	Leaked                                // a lease was garbage collected without Unlock; renewal stops
	StoodBack                             // this client delays its requests so that others get a turn
	SubscriptionUp                        // notifications from the store work again
	SubscriptionDown                      // notifications from the store failed; waiters poll
)

var eventNames = [...]string{
	"unknown", "acquired", "acquire failed", "waited", "released", "renewed late", "renewal failed",
	"lost", "given back", "leaked", "stood back", "subscription up", "subscription down",
}

// String returns the event's name in lower case.
func (k EventKind) String() string {
	if int(k) >= len(eventNames) {
		k = 0
	}
	return eventNames[k]
}

// emit shortens e's owner ID and calls the observer, if there is one.
func (c *Client) emit(ctx context.Context, e Event) {
	if c.opts.Observer == nil {
		return
	}
	if e.Owner != "" {
		e.Owner = ownerid.Short(e.Owner)
	}
	c.opts.Observer(ctx, e)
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
}

func (c *Client) emitEngineEvent(ctx context.Context, e engine.Event) {
	c.emit(ctx, Event{Kind: engineEventKinds[e.Kind], Name: e.Name, Owner: e.Owner, Token: e.Token, Err: e.Err, Held: e.Held})
}
