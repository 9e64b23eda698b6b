package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A detached hold has an owner ID that no client tracks. Detach and Adopt each move the hold
// to a new owner ID, so no late request of an earlier owner can touch it.

var (
	errDetached = lockerr.Matching(errors.New("Detach has ended the lease"), lockerr.ErrNotHeld)

	errStaleHandle = &LostError{errors.New("the handle no longer holds the lock, which has expired or was " +
		"released, adopted or erased; check that this is the store that it came from")}

	errReleaseUnknown = fmt.Errorf("%w: a reply was lost, and the handle no longer holds the lock; either this call "+
		"released it, or it had expired or was released or adopted before", driver.ErrUnknown)
)

const handleSetting = "the limit for retries with a handle"

// Detach ends the handle and returns the detached hold. After any error except ErrInvalid, the
// lock is released.
func (hd *Handle) Detach(ctx context.Context, patience time.Duration) (driver.Hold, error) {
	h, e := hd.hold, hd.hold.engine
	if err := hd.beginDetach(); err != nil {
		if !errors.Is(err, lockerr.ErrInvalid) {
			_ = hd.Unlock() // err has the cause
		}
		return driver.Hold{}, err
	}
	t := driver.Transfer{From: h.record, To: ownerid.New(e.clientID), TTL: h.cfg.DetachedTTL, Detached: true}
	ctx, cancel := despiteDetach(ctx)
	defer cancel()
	left := max(h.remaining(e.clock.Now()), 0)
	g, err := e.transfer(ctx, t, *h.cfg, min(left, patience))
	if cause := endCause(err); cause != nil {
		err = cause
	}
	if left < patience {
		err = lockerr.Attribute(err, lockerr.DeadlineSetting)
	} else {
		err = lockerr.Attribute(err, handleSetting)
	}
	if err != nil {
		e.reaper.add(time.Now(), h.newPendingRelease(func(driver.Released) {}))
	} else if h.strayUntil != nil {
		e.reaper.add(time.Now(), h.newStrayRelease(func(driver.Released) {}))
	}
	h.emit(Released, err)
	h.untrack(driver.Released{})
	e.queues.recordDetach(Key{Name: h.record.Name, Kind: driver.Mutex})
	return driver.Hold{Name: h.record.Name, Kind: driver.Mutex, Owner: t.To, Token: g.Hold.Token, TTL: t.TTL}, err
}

// despiteDetach returns a context like ctx that stays alive if ctx belongs to the lease that
// Detach has ended, as it does inside Do.
func despiteDetach(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Err() == nil || !errors.Is(context.Cause(ctx), errDetached) {
		return ctx, func() {}
	}
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithDeadline(valuesOf(ctx), deadline)
	}
	return valuesOf(ctx), func() {}
}

// beginDetach ends the handle and its hold, without a release.
func (hd *Handle) beginDetach() error {
	if err := hd.Err(); err != nil {
		return err
	}
	h := hd.hold
	var after callbacks
	defer func() { after.run() }()
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case hd.cause != nil:
		return hd.cause
	case h.record.Kind != driver.Mutex:
		return lockerr.Invalid("a %v lease cannot be detached; use a mutex", h.record.Kind)
	case h.cfg.MinHold > 0:
		return lockerr.Invalid("a lease with AtLeast cannot be detached; remove that option")
	case len(h.handles) > 1:
		return lockerr.Invalid("another lease shares the lock through Reentrant; unlock it first")
	}
	after = append(hd.endLocked(errDetached), h.removeHandleLocked(hd)...)
	h.cause, h.release.phase = lockerr.ErrNotHeld, releaseDone
	h.renewal.failExtensions(errDetached)
	return nil
}

// Adopt takes over a detached hold. The handle has the given token, which lies in the hold's
// block.
func (e *Engine) Adopt(ctx context.Context, from driver.Hold, token int64, cfg HoldConfig, patience time.Duration) (*Handle, error) {
	r := e.newRequester(Key{Name: from.Name, Kind: driver.Mutex}, cfg)
	r.values, r.suspended = valuesOf(ctx), e.clock.Suspended()
	var h *hold
	err := driver.ErrClosed
	e.tasks.runAcquisition(func(context.Context) {
		var g driver.Grant
		if g, err = e.transfer(ctx, driver.Transfer{From: from, To: r.owner, TTL: cfg.TTL}, cfg, patience); err == nil {
			h = r.newHold(g)
			h.turn.token = min(token, g.Hold.Token)
			e.queues.setHeld(r.key, h)
		}
	})
	if err != nil {
		return nil, handleError(err)
	}
	return h.firstHandle()
}

// transfer sends t. If it fails but may have run, the reaper releases the new owner.
func (e *Engine) transfer(ctx context.Context, t driver.Transfer, cfg HoldConfig, patience time.Duration) (driver.Grant, error) {
	g, unconfirmed, err := Send(ctx, e, patience, func(ctx context.Context) (driver.Grant, error) {
		suspended := e.clock.Suspended()
		g, err := e.store.(driver.Transferer).Transfer(ctx, t)
		if err == nil && t.Detached {
			_, err = e.keptUntil(g.Validity, suspended, cfg)
		}
		return g, err
	})
	if err != nil && unconfirmed {
		now := time.Now()
		e.reaper.add(now, &pendingRelease{
			record: driver.Hold{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, TTL: t.TTL},
			values: valuesOf(ctx), strayUntil: now.Add(e.timeout), expiry: now.Add(max(t.TTL, t.From.TTL)),
		})
	}
	return g, err
}

// RenewDetached raises the remaining time of a detached hold to h.TTL, and returns the time
// until which the store certainly keeps it.
func (e *Engine) RenewDetached(ctx context.Context, h driver.Hold, cfg HoldConfig, patience time.Duration) (time.Time, error) {
	until, _, err := Send(ctx, e, patience, func(ctx context.Context) (until time.Time, err error) {
		suspended := e.clock.Suspended()
		e.store.Renew(ctx, []driver.Hold{h}, func(_ int, v driver.Validity, renewErr error) {
			if err = renewErr; err == nil {
				until, err = e.keptUntil(v, suspended, cfg)
			}
		})
		return until, err
	})
	return until, handleError(err)
}

// keptUntil returns the system time until which the store certainly keeps a detached hold. A
// reply that arrives after the TTL confirms nothing, so it counts as missing.
func (e *Engine) keptUntil(v driver.Validity, suspended time.Duration, cfg HoldConfig) (time.Time, error) {
	sent := clock.FromSystem(v.Sent, suspended)
	until := sent.Add(v.TTL - cfg.Drift(v.TTL) - v.Early)
	if !e.clock.Now().Before(sent.Add(v.TTL)) {
		return time.Time{}, fmt.Errorf("%w: the reply came too late for a TTL of %v; raise the TTL", driver.ErrUnknown, cfg.TTL)
	}
	return e.clock.ToSystem(until), nil
}

// ReleaseDetached releases a detached hold. Only the reply to the request that freed it proves
// the release, because anyone who has the handle can end the hold without changing its token.
func (e *Engine) ReleaseDetached(ctx context.Context, h driver.Hold, patience time.Duration) error {
	reply, unconfirmed, err := Send(ctx, e, patience, func(ctx context.Context) (driver.Released, error) {
		return e.store.Release(ctx, h)
	})
	switch {
	case err != nil || reply.Freed:
		return lockerr.Attribute(err, handleSetting)
	case !unconfirmed:
		return errStaleHandle
	}
	return errReleaseUnknown
}

// handleError converts the error of a request for a detached hold.
func handleError(err error) error {
	if errors.Is(err, driver.ErrGone) {
		return errStaleHandle
	}
	return lockerr.Attribute(err, handleSetting)
}
