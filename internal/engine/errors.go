package engine

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// HeldError reports that a lock is held. The engine never wraps it, and the root
// package converts it to a holdfast.HeldError.
type HeldError struct {
	Kind    string    // empty if unknown
	Owner   string    // the short owner ID; empty if unknown
	Until   time.Time // zero if unknown or if the lock never expires
	Resting bool
	Waited  time.Duration
	Cause   error // why the caller stopped waiting; may be nil
}

func (e *HeldError) Error() string { return lockerr.ErrHeld.Error() }

// busyError describes the holder in a reply that arrived at the given time.
func busyError(b *driver.Busy, at time.Time, cause error) *HeldError {
	e := &HeldError{Kind: b.Kind.String(), Owner: ownerid.Short(b.Owner), Resting: b.Resting, Cause: cause}
	if b.Left >= 0 {
		e.Until = at.Add(b.Left)
	}
	return e
}

// heldError describes h as the holder.
func (h *hold) heldError(cause error) *HeldError {
	return &HeldError{Kind: h.record.Kind.String(), Owner: ownerid.Short(h.record.Owner), Until: h.expiry(), Cause: cause}
}

// lostBecause returns ErrLost with its reason, which may be nil.
func lostBecause(reason error) error {
	if reason == nil {
		return lockerr.ErrLost
	}
	return fmt.Errorf("%w: %w", lockerr.ErrLost, reason)
}

var (
	errLeaked      = lostBecause(errors.New("the lease was garbage collected without Unlock"))
	errUnconfirmed = fmt.Errorf("%w: the release was not confirmed, so the lock may stay held until it expires", driver.ErrUnavailable)
)
