package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A Write hold becomes a Read hold in the store once all of its handles only read. That
// happens when the last writing handle is downgraded or unlocked.

// downgradePhase is the progress of a Write hold's downgrade. It is guarded by hold.mu.
type downgradePhase uint8

const (
	downgradeNotSent     downgradePhase = iota
	downgradeUnconfirmed                // the store may have admitted other readers
	downgradeDone
)

// Downgrade makes the handle a reader, and downgrades the hold if no writer remains.
func (hd *Handle) Downgrade(ctx context.Context) error {
	if err := hd.Err(); err != nil {
		return err
	}
	h := hd.hold
	h.mu.Lock()
	hd.kind = driver.Read
	send := h.beginDowngradeLocked()
	h.mu.Unlock()
	if !send {
		return nil
	}
	return h.sendDowngrade(ctx)
}

// beginDowngradeLocked reports whether the caller must call sendDowngrade. If so, h accepts
// no more writing handles.
func (h *hold) beginDowngradeLocked() bool {
	writes := func(hd *Handle) bool { return hd.kind != driver.Read }
	if h.record.Kind != driver.Write || h.cause != nil || h.downgrade == downgradeDone ||
		len(h.handles) == 0 || slices.ContainsFunc(h.handles, writes) {
		return false
	}
	h.downgrade = downgradeUnconfirmed
	return true
}

// sendDowngrade ends the hold if the store no longer has it.
func (h *hold) sendDowngrade(ctx context.Context) error {
	e := h.engine
	store, ok := e.store.(driver.Downgrader)
	if !ok {
		return fmt.Errorf("%w: the %s store cannot downgrade a lock", driver.ErrRefused, e.profile.Name)
	}
	err := driver.ErrClosed
	e.tasks.run(func() {
		err = e.holdLimit(h.cfg.requestTimeout(e.timeout)).Retry(ctx, func(ctx context.Context) error {
			return store.Downgrade(ctx, h.record)
		})
	})
	if cause := endCause(err); cause != nil {
		h.end(cause)
		return h.err(e.clock.Now())
	}
	if err != nil {
		return lockerr.WithContextError(lockerr.FromStore(err), ctx.Err())
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.downgrade = downgradeDone
	return nil
}

// downgradeOnUnlock returns the result of unlocking the last writing handle. If the
// downgrade is not confirmed, the hold only excludes more than it has to.
func (h *hold) downgradeOnUnlock() error {
	err := h.sendDowngrade(h.values)
	if errors.Is(err, lockerr.ErrLost) {
		return err
	}
	return nil
}
