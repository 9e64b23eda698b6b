package engine

import (
	"context"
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

	WriterWaiting bool // a reader was refused although readers hold the lock
}

func (e *HeldError) Error() string { return lockerr.ErrHeld.Error() }

// busyError describes the holder in the reply to a request of the wanted kind. The reply
// arrived at the given time.
func busyError(wanted driver.Kind, b *driver.Busy, at time.Time, cause error) *HeldError {
	e := &HeldError{Kind: b.Kind.String(), Owner: ownerid.Short(b.Owner), Resting: b.Resting, Cause: cause}
	e.WriterWaiting = wanted == driver.Read && b.Kind == driver.Read
	if b.Left >= 0 {
		e.Until = at.Add(b.Left)
	}
	return e
}

// heldError describes h as the holder.
func (h *hold) heldError(cause error) *HeldError {
	return &HeldError{Kind: h.record.Kind.String(), Owner: ownerid.Short(h.record.Owner), Until: h.expiry(), Cause: cause}
}

// explainTimeout adds the limit to the error of a request whose context timed out. It
// returns the store's replies unchanged, however late they are.
func explainTimeout(err, ctxErr error, limit time.Duration, note string) error {
	if err == nil || ctxErr != context.DeadlineExceeded ||
		!errors.Is(err, driver.ErrUnknown) && !errors.Is(err, driver.ErrUnavailable) {
		return err
	}
	return fmt.Errorf("no reply within %v%s: %w", round(limit), note, err)
}

// round shortens a duration for a message.
func round(d time.Duration) time.Duration {
	if d < time.Millisecond {
		return d
	}
	return d.Round(time.Millisecond)
}
