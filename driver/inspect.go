package driver

import "time"

// Holding describes one hold, as reported by Inspect.
type Holding struct {
	Name    string
	Key     string // the full key under which other programs find the lock; empty if there is none
	Kind    Kind
	Owner   string
	Client  ClientInfo // zero if the owner is not in the client registry
	Token   int64
	Since   time.Time     // time of the grant, on the inspecting machine's clock; zero if unknown
	Left    time.Duration // remaining time; -1 if the hold has no TTL
	Session bool          // the hold ends with its client's session; Left is then -1
	Resting bool
	Revoked bool
	Foreign bool   // held through another library, which has no token and is never notified
	Waiters int    // the number of waiting owners, with or without tickets; -1 if unknown
	Votes   string // quorum only: comma-separated nodes that have the hold
	Unsure  bool   // quorum only: too few nodes replied to determine whether the lock is still held

	// MostLeft is for a quorum: the longest remaining time on any node, which the latest renewal has reached.
	MostLeft time.Duration

	// WaitersPending means that Waiters is -1 only because some have just come or gone.
	WaitersPending bool

	Detached bool // the hold belongs to no client; Client may describe the one that detached it

	// Unrecognized means that a Foreign hold has the format of no known library. It blocks the
	// lock, but may be other data, which Break would destroy.
	Unrecognized bool

	// For Kind Permit only. Capacity is 0 if it is unknown, as with another library's hold.
	Permits, Capacity int
}

// Ticket describes one place in a lock's queue.
type Ticket struct {
	Kind    Kind
	Owner   string
	Client  ClientInfo // zero if the store does not know the owner's client
	Since   time.Time  // time of arrival, on the inspecting machine's clock; zero if unknown
	Foreign bool       // taken through another library
	Permits int        // for Kind Permit only
}

// MaxTickets is the largest number of tickets that Store.Tickets returns.
const MaxTickets = 1000
