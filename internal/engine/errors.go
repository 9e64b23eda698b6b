package engine

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// HeldError reports that a lock is held. The engine never wraps it, and the root
// package converts it to a holdfast.HeldError.
type HeldError struct {
	Kind     string    // empty if unknown
	Owner    string    // the short owner ID; empty if unknown
	Until    time.Time // zero if unknown or if the lock never expires
	Resting  bool
	Reserved bool
	Erased   bool
	Waited   time.Duration
	Cause    error // why the caller stopped waiting; may be nil

	WriterWaiting bool // a reader was refused although readers hold the lock
}

func (e *HeldError) Error() string { return lockerr.ErrHeld.Error() }

// busyError describes the holder in the reply to a request of the wanted kind. The reply
// arrived at the given time.
func busyError(wanted driver.Kind, b *driver.Busy, at time.Time, cause error) *HeldError {
	e := &HeldError{Kind: b.Kind.String(), Owner: ownerid.Short(b.Owner), Resting: b.Resting, Reserved: b.Reserved, Erased: b.Erased, Cause: cause}
	e.WriterWaiting = wanted == driver.Read && b.Kind == driver.Read && !b.Reserved && !b.Erased
	if b.Left >= 0 {
		e.Until = at.Add(b.Left)
	}
	return e
}

// heldError describes h as the holder.
func (h *hold) heldError(cause error) *HeldError {
	return &HeldError{Kind: h.record.Kind.String(), Owner: ownerid.Short(h.record.Owner), Until: h.expiry(), Cause: cause}
}

// RequestLimit returns the limit of a request that does not concern a lease.
func (e *Engine) RequestLimit() lockerr.Limit {
	if e.profile.Clock == driver.SharedClock { // the URLs of local stores have no timeout
		return lockerr.Limit{Duration: e.timeout, Setting: lockerr.LocalRequestSetting}
	}
	return lockerr.Request(e.timeout)
}

// explainTimeout adds the limit to the error of a request that timed out. The timeout is a
// result of requestTimeout, and the only deadline of ctx.
func (e *Engine) explainTimeout(ctx context.Context, timeout time.Duration, err error) error {
	return e.holdLimit(timeout).Explain(ctx, err)
}

// holdLimit names a result of requestTimeout.
func (e *Engine) holdLimit(timeout time.Duration) lockerr.Limit {
	if timeout < e.timeout {
		return lockerr.Limit{Duration: timeout, Setting: "a third of the TTL"}
	}
	return e.RequestLimit()
}
