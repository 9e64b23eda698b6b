package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Handle is one caller's reference to a hold, and the state behind a holdfast.Lease.
// It must not point to the Lease, or a dropped Lease would never be reported.
type Handle struct {
	hold   *hold
	token  int64
	leaked atomic.Bool // the event Leaked is due

	// The fields below are guarded by hold.mu.
	kind     driver.Kind // differs from the hold's after a downgrade or a nested call
	unlocked bool
	cause    error // why the handle ended
	contexts []boundContext
}

// boundContext is a context that is canceled when its handle ends.
type boundContext struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
}

const minContextSweep = 64

// firstHandle returns the first handle of a new turn. If the hold is unusable, it is
// discarded. The error is ErrUnavailable if another attempt may succeed.
func (h *hold) firstHandle() (*Handle, error) {
	if err := h.checkSessionMargin(); err != nil {
		h.discard()
		return nil, err
	}
	now := h.engine.clock.Now()
	if left := h.remaining(now); left < h.timing().minUsable() {
		h.discard()
		return nil, fmt.Errorf("%w: the grant arrived with only %v of %v left; raise the TTL",
			driver.ErrUnavailable, max(left, 0).Round(time.Millisecond), h.cfg.TTL)
	}
	hd, err := h.newHandle(nil, h.record.Kind, now)
	if err != nil {
		h.discard()
	}
	if errors.Is(err, lockerr.ErrLost) || errors.Is(err, driver.ErrRevoked) {
		err = fmt.Errorf("%w: the grant ended before it could be used: %v", driver.ErrUnavailable, err)
	}
	return hd, err
}

// newHandle adds a handle to h, or returns why h has ended. If outer is not nil, the new
// handle joins its turn.
func (h *hold) newHandle(outer *Handle, kind driver.Kind, now time.Time) (*Handle, error) {
	if err := h.err(now); err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cause != nil {
		return nil, h.cause
	}
	if outer != nil && (len(h.handles) == 0 || outer.token != h.turn.token) {
		return nil, lockerr.ErrNotHeld // h was passed to another caller
	}
	if kind != driver.Read && h.downgrade != downgradeNotSent {
		return nil, lockerr.ErrNotHeld // outer was downgraded or unlocked just now
	}
	hd := &Handle{hold: h, token: h.turn.token, kind: kind}
	h.handles = append(h.handles, hd)
	return hd, nil
}

// Reenter returns another handle on the same hold, or why the hold has ended.
func (hd *Handle) Reenter(kind driver.Kind) (*Handle, error) {
	return hd.hold.newHandle(hd, kind, hd.hold.engine.clock.Now())
}

// Kind returns the way in which the caller holds the lock.
func (hd *Handle) Kind() driver.Kind {
	hd.hold.mu.Lock()
	defer hd.hold.mu.Unlock()
	return hd.kind
}

// Latency returns how long the request took that granted the hold.
func (hd *Handle) Latency() time.Duration { return hd.hold.latency }

// Token returns the caller's fencing token.
func (hd *Handle) Token() int64 { return hd.token }

// Record returns what identifies the hold to the store. Callers must not modify it. They must not
// read its Token after Unlock, because a refill may change that.
func (hd *Handle) Record() *driver.Hold { return &hd.hold.record }

// Config returns the configuration that the hold was acquired with.
func (hd *Handle) Config() HoldConfig { return *hd.hold.cfg }

// StopTime returns the time that the holder has to stop after the deadline.
func (hd *Handle) StopTime() time.Duration { return hd.hold.timing().StopTime }

// HeldError returns an error that names this handle as the holder.
func (hd *Handle) HeldError(cause error) *HeldError {
	err := hd.hold.heldError(cause)
	err.Kind = hd.Kind().String()
	return err
}

// MarkLeaked records that the handle's lease was garbage collected. The runtime may
// call it at any time, so it only sets a flag for the renewer.
func (hd *Handle) MarkLeaked() { hd.leaked.Store(true) }

// Err returns why the handle ended, or nil while the lock is held.
func (hd *Handle) Err() error {
	cause := hd.hold.err(hd.hold.engine.clock.Now())
	hd.hold.mu.Lock()
	defer hd.hold.mu.Unlock()
	if hd.cause != nil {
		return hd.cause
	}
	return cause
}

// Deadline returns when the hold ends unless it is renewed.
func (hd *Handle) Deadline() time.Time {
	h := hd.hold
	h.mu.Lock()
	defer h.mu.Unlock()
	at, _ := h.endsAtLocked()
	return h.engine.clock.ToSystem(at)
}

// StartMaxHold starts the time limit of a hold with HoldConfig.DeferMaxHold, unless it has
// started already.
func (hd *Handle) StartMaxHold() {
	h := hd.hold
	now := h.engine.clock.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.cfg.DeferMaxHold && h.cfg.MaxHold > 0 && !h.turn.limited {
		h.turn.start, h.turn.limited = now.Sub(h.granted), true
		h.scheduleLocked(now)
	}
}

// CancelAtEnd calls cancel, which must cancel ctx, when the handle ends. It may forget the
// call once ctx is done.
func (hd *Handle) CancelAtEnd(ctx context.Context, cancel context.CancelCauseFunc) {
	hd.hold.mu.Lock()
	cause := cmp.Or(hd.cause, hd.hold.cause)
	if cause == nil {
		hd.addContextLocked(boundContext{ctx, cancel})
	}
	hd.hold.mu.Unlock()
	if cause != nil {
		cancel(cause)
	}
}

// addContextLocked adds c. Before the slice grows, it removes canceled contexts, because
// a long lease can outlive any number of them.
func (hd *Handle) addContextLocked(c boundContext) {
	if len(hd.contexts) >= max(cap(hd.contexts), minContextSweep) {
		hd.contexts = slices.DeleteFunc(hd.contexts, func(c boundContext) bool { return c.ctx.Err() != nil })
		hd.contexts = slices.Grow(hd.contexts, len(hd.contexts))
	}
	hd.contexts = append(hd.contexts, c)
}

// endLocked records the cause and returns the callbacks that cancel the contexts.
func (hd *Handle) endLocked(cause error) callbacks {
	if hd.cause == nil {
		hd.cause = cause
	}
	var after callbacks
	for _, c := range hd.contexts {
		after = append(after, func() { c.cancel(cause) })
	}
	hd.contexts = nil
	return after
}
