package driver

import "time"

// ClientInfo identifies a client to operators.
type ClientInfo struct {
	ID      string // the UUID that prefixes the client's owner IDs
	Host    string
	PID     int
	Program string
	Label   string
	Started time.Time

	// Proxy means that the client locks for the process PID, which may outlive it. The store must
	// not free the client's holds early because the client's own process has died.
	Proxy bool
}

// Event is an asynchronous notification from a store to the engine.
type Event struct {
	Kind  EventKind
	Name  string // Lost and Revoked only
	Owner string // Lost and Revoked only
	Err   error
}

// EventKind is the type of an Event.
type EventKind uint8

// Event kinds.
const (
	Lost             EventKind = iota + 1 // a hold no longer exists
	Revoked                               // an operator revoked a hold
	SubscriptionUp                        // notifications work again
	SubscriptionDown                      // notifications failed; waiters fall back to polling
)
