package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/stall"
)

// Progress reports that a leader's work has advanced, which restarts its
// ElectionOptions.ProgressTimeout. Like [Lease.Check], it returns the reason if the lease has
// ended, and a late call does not revive it. It sends no request, so even a hot loop can call it.
// For a lease without that timeout, it is the same as Check.
func (l *Lease) Progress() error {
	if !l.acquired() {
		return wrap("check", "", errNeverAcquired)
	}
	return wrap("check", l.Name(), l.handle.Progress())
}

func checkProgressTimeout(d time.Duration) error {
	if d < 0 {
		return lockerr.Invalid("ProgressTimeout %v is negative; use 0 for no limit", d)
	}
	return lockerr.CheckTimeout("ProgressTimeout", d, lockerr.MinLocalTimeout)
}

// watchProgress starts the timeout of a new leader. It follows the publication of the leader's
// value, which a slow store can delay.
func (e *Election) watchProgress(ctx context.Context, l *Lease) {
	if e.progressTimeout > 0 {
		l.handle.RequireProgress(e.progressTimeout)
	}
	stall.Connect(ctx, l.handle.Stall)
}
