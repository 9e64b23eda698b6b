// Package classify sorts events into the fixed categories that all monitors report.
package classify

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// An Outcome is the way in which a call to acquire a lock ended.
type Outcome uint8

// The outcomes of a call.
const (
	Acquired Outcome = iota
	Busy             // TryLock found the lock held, or MaxWaiters was reached
	Timeout          // the context's deadline or the Wait option passed
	Canceled         // the context was canceled or the client closed
	Deadlock
	Error // the store failed, or the call was invalid
)

// Outcomes has the name of each Outcome.
var Outcomes = [...]string{"acquired", "busy", "timeout", "canceled", "deadlock", "error"}

func (o Outcome) String() string { return Outcomes[o] }

// Failed reports whether o is a fault, as opposed to contention or the caller's choice.
func (o Outcome) Failed() bool { return o == Deadlock || o == Error }

// OutcomeOf returns the outcome of a call, given the Err of its Acquired or Waited event.
func OutcomeOf(err error) Outcome {
	switch {
	case err == nil:
		return Acquired
	case errors.Is(err, context.Canceled), errors.Is(err, holdfast.ErrClosed):
		return Canceled // first, because the error also matches the context's cause
	case errors.Is(err, holdfast.ErrDeadlock):
		return Deadlock
	case errors.Is(err, context.DeadlineExceeded) && !storeFailed(err):
		return Timeout
	case errors.Is(err, holdfast.ErrHeld):
		return Busy
	}
	return Error
}

// longHold is the age from which a hold is to blame for the calls that time out behind it.
const longHold = time.Minute

// Blocked reports whether err is the timeout of a call behind a long hold, as opposed to one
// behind a busy lock that changes hands.
func Blocked(err error) bool {
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok || held.Since.IsZero() {
		return false
	}
	return OutcomeOf(err) == Timeout && time.Since(held.Since) >= longHold
}

func storeFailed(err error) bool {
	return errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrRefused) ||
		errors.Is(err, holdfast.ErrNoQuorum) || errors.Is(err, holdfast.ErrNotReplicated)
}

// A Cause is the reason why a hold ended other than by its release.
type Cause uint8

// The causes of a loss.
const (
	Expired Cause = iota // no renewal was confirmed before the deadline
	Gone                 // the store no longer had the hold
	Revoked
	MaxHold
	NoProgress // a leader's progress timeout passed
	Closed
)

// Causes has the name of each Cause.
var Causes = [...]string{"expired", "gone", "revoked", "max_hold", "no_progress", "closed"}

func (c Cause) String() string { return Causes[c] }

// Planned reports whether the program itself asked for the hold to end.
func (c Cause) Planned() bool { return c == MaxHold || c == Closed }

// Loss reports whether e ends a hold that was lost, and why. It is true at most once for
// a hold, although Unlock reports a known loss again.
func Loss(e holdfast.Event) (Cause, bool) {
	switch {
	case !e.Ends, e.Err == nil:
		return 0, false
	case errors.Is(e.Err, holdfast.ErrRevoked):
		return Revoked, true
	case errors.Is(e.Err, holdfast.ErrMaxHold):
		return MaxHold, true
	case errors.Is(e.Err, holdfast.ErrNoProgress):
		return NoProgress, true
	case errors.Is(e.Err, holdfast.ErrClosed):
		return Closed, true
	case !errors.Is(e.Err, holdfast.ErrLost):
		return 0, false
	case errors.Is(e.Err, driver.ErrGone), errors.Is(e.Err, holdfast.ErrKind), errors.Is(e.Err, holdfast.ErrCorrupt):
		return Gone, true
	}
	return Expired, true
}

// ReleaseFailed reports whether e is an Unlock or Detach that the store did not confirm.
func ReleaseFailed(e holdfast.Event) bool {
	return e.Kind == holdfast.Released && e.Err != nil && storeFailed(e.Err)
}
