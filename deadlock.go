package holdfast

import (
	"context"
	"time"
)

// DeadlockPolicy says what a client does about deadlocks. See [Client.Deadlocks].
type DeadlockPolicy uint8

// The values of Options.Deadlocks.
const (
	// ReportDeadlocks sends a Deadlocked event. The calls continue to wait.
	ReportDeadlocks DeadlockPolicy = iota

	// BreakDeadlocks also lets the client's calls fail with [ErrDeadlock]. Exactly one member
	// of a cycle fails: of those with this policy, the one that began to wait last.
	BreakDeadlocks

	// IgnoreDeadlocks records no waits, so no cycle that includes this client is found.
	IgnoreDeadlocks
)

// A Deadlock is a cycle of waiting calls. Each member waits for a lock that the next one
// holds, and the last waits for a lock of the first.
type Deadlock struct {
	Members []DeadlockMember
}

// A DeadlockMember is one waiting call of a [Deadlock]. As with a [Holder], quote its strings
// before printing them.
type DeadlockMember struct {
	Owner   string // an 8-character ID of the waiting client
	Host    string
	PID     int
	Program string
	Label   string

	Holds       string // the name of the lock that the previous member waits for
	Fingerprint string // of that hold, as in Holder.Fingerprint

	WaitsFor string    // the name of the lock that this member waits for
	Kind     string    // the way in which it wants that lock, as in Lease.Kind
	Since    time.Time // when it began to wait, on its own clock
}

// Deadlocks returns the deadlocks among all clients of the store.
func (c *Client) Deadlocks(ctx context.Context) ([]Deadlock, error) {
	return nil, c.checkOpened()
}
