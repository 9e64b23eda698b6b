package sqlstore

import "context"

// A Signaler is a Backend without notifications, on which a holder can raise a signal and a waiter
// can block until that is lowered. A signal also ends with its session, so it proves nothing
// about the lock. It only makes the waiter poll at once.
type Signaler interface {
	// OpenSignals opens a connection outside the pool. It is called only if OwnsPool is true,
	// and returns errors.ErrUnsupported if this server or proxy is not fit for signals.
	OpenSignals(ctx context.Context) (SignalSession, error)
}

// A SignalSession is used by one goroutine, which closes it after any error.
type SignalSession interface {
	// Set raises some signals and lowers others, without waiting.
	Set(ctx context.Context, raise, lower []int64) error

	// Await waits for about a second at most until another session lowers a signal.
	Await(ctx context.Context, id int64) (SignalState, error)

	// Close lowers all signals of the session.
	Close()
}

// A SignalState is the result of SignalSession.Await.
type SignalState int

// The states of a signal.
const (
	SignalAbsent  SignalState = iota // it was not raised when the call began
	SignalRaised                     // it is still raised
	SignalLowered                    // it was lowered during the call
)
