package driver

import (
	"context"
	"time"
)

// Initializer is a Store that needs preparation before its first lock.
type Initializer interface {
	// Init prepares the store, and may block until ctx is done. It never changes a hold
	// or lowers a token. Several clients may call it at once, and a later call finishes
	// the work of one that was interrupted. The errors are those of Try.
	Init(ctx context.Context, o InitOptions) error
}

// InitOptions configure the preparation of a store.
type InitOptions struct {
	// NewQuorum lets the nodes of a new quorum vote without a quarantine. New nodes look
	// like nodes that lost their data, so the caller must know that no lock is held.
	// Otherwise that lock can get a second holder. It is invalid for other stores.
	NewQuorum bool
	// Progress, if not nil, is called in the caller's goroutine about once a second
	// during a wait, and for each warning.
	Progress func(InitProgress)
}

// InitProgress reports a wait or a warning during the preparation of a store.
type InitProgress struct {
	Message string
	Left    time.Duration // estimated rest of the wait; 0 if unknown
	Warning bool          // Message describes a problem that does not prevent locking
}
