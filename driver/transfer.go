package driver

import (
	"context"
	"time"
)

// Transfer is a request to give a mutex to another owner.
type Transfer struct {
	// From is the hold. If it is detached, it has only Name, Kind, Owner and Token.
	From Hold

	To       string        // a new owner ID of the client that sends the request
	TTL      time.Duration // the remaining time that the hold is raised to
	Detached bool          // the hold is to belong to no client
}

// Transferer is a Store whose mutexes can change their owner. It sets Profile.Transfers.
//
// A detached hold lasts until it is released or expires, even if the client that detached it
// is closed or its process exits. Inspect lists it until then. Any client may pass it to Renew,
// Release and Transfer, in a Hold that has no NotAfter and no Proof. Such a Release wakes the
// waiters like any other.
type Transferer interface {
	// Transfer atomically replaces the owner of the hold t.From by t.To. The token stays the
	// same, the lock is never free, and waiters keep their places. Afterwards no request of the
	// old owner matches the hold. Unless it is detached, the hold belongs to this client like
	// one that it had acquired.
	//
	// Grant.Hold is the new hold, and First and Last are both its token. A duplicate that finds
	// the hold with t.To returns it again, and raises its TTL. Otherwise the errors are those of
	// Renew, so of several transfers from one owner, all but one get ErrGone.
	//
	// If the outcome stays unknown, the engine releases t.To in a Hold whose Token is 0.
	Transfer(ctx context.Context, t Transfer) (Grant, error)
}
