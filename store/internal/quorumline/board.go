package quorumline

import (
	"context"
	"time"
)

// A Board keeps the lines of one node. Its methods are safe for concurrent use.
//
// A repeated request changes nothing. A Poll that arrives after its Leave adds a place that the
// other waiters treat as that of a failed one.
type Board interface {
	// Poll puts e in its place, and returns the state of the line. It may remove entries
	// behind the head that do not listen.
	Poll(ctx context.Context, e Entry) (View, error)

	// Listen calls call if e may have become the head or the second since the Poll that returned
	// v. It may call it at once, repeatedly, or without a reason. call must not block.
	Listen(e Entry, v View, call func()) (stop func())

	// Leave removes e from the line. If it has passed the entries before it, they are removed too.
	Leave(ctx context.Context, e Entry, passed bool) error
}

// An Entry is one owner's wait for a lock.
type Entry struct {
	Name, Owner string
	Since       time.Time // orders the line
}

// A View is what a waiter sees of its line, and of the lock on the same node.
type View struct {
	Position int    // 1 for the head; 0 if it is beyond Length
	Length   int    // of the line; the board may stop counting
	Head     string // the owner in position 1

	Holder string        // "" if the lock is free
	Left   time.Duration // until that hold expires; negative if it never does

	Seen any // the board's state for Listen
}
