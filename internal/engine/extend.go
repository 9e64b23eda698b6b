package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// extension is a call of Extend that waits for a renewal with a longer TTL.
type extension struct {
	ttl               time.Duration
	skew              time.Duration // that ttl allows for
	until             time.Time     // the deadline that the caller needs
	sent              bool          // the renewal in flight includes it
	notBefore, giveUp time.Time     // of retries that the store asks for
	reply             chan error    // capacity 1
}

// Extend makes the hold last at least d from now, up to MaxHold.
func (hd *Handle) Extend(ctx context.Context, d time.Duration) error {
	if err := hd.Err(); err != nil {
		return err
	}
	if d <= 0 {
		return lockerr.Invalid("extension %v is not positive", d)
	}
	ext, err := hd.hold.addExtension(d)
	if ext == nil {
		return err
	}
	select {
	case err := <-ext.reply:
		return err
	case <-ctx.Done():
		hd.hold.removeExtension(ext)
		return lockerr.FromContext(ctx)
	}
}

// addExtension schedules an immediate renewal. It returns nil, nil if the hold already
// lasts long enough.
func (h *hold) addExtension(d time.Duration) (*extension, error) {
	now := h.engine.clock.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if limit, ok := h.maxHoldEndLocked(); ok {
		d = min(d, limit.Sub(now))
	}
	ttl := h.cfg.ttlFor(d, h.validity.skew)
	if limit := MaxTTL(h.engine.profile); d > limit || ttl > limit {
		return nil, lockerr.Invalid("extension %v is too long for the %s store; use less than %v", d, h.engine.profile.Name, limit)
	}
	if h.cause != nil || !h.validity.deadline.Before(now.Add(d)) {
		return nil, h.cause
	}
	if h.session > 0 && d >= h.session {
		return nil, h.extensionTooLong()
	}
	h.turn.spare, h.turn.refills = 0, 0 // the next caller must not inherit the longer TTL
	ext := &extension{ttl: ttl, skew: h.validity.skew, until: now.Add(d), giveUp: now.Add(h.cfg.requestTimeout(h.engine.timeout)), reply: make(chan error, 1)}
	h.renewal.extensions = append(h.renewal.extensions, ext)
	h.scheduleLocked(now)
	return ext, nil
}

func (h *hold) removeExtension(ext *extension) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renewal.extensions = slices.DeleteFunc(h.renewal.extensions, func(e *extension) bool { return e == ext })
}

// completeExtensionsLocked completes the extensions that a confirmed renewal included.
// Later ones need another renewal, because validity counts from when a request was sent.
func (h *hold) completeExtensionsLocked() {
	var rest []*extension
	for _, ext := range h.renewal.extensions {
		switch {
		case !ext.sent:
			rest = append(rest, ext)
		case !h.validity.deadline.Before(ext.until):
			ext.reply <- nil
		case h.session > 0:
			ext.reply <- h.extensionTooLong()
		case h.validity.skew > ext.skew: // the margin has grown
			ext.ttl, ext.skew, ext.sent = ext.ttl+2*(h.validity.skew-ext.skew), h.validity.skew, false
			rest = append(rest, ext)
		default:
			ext.reply <- fmt.Errorf("%w: the store has confirmed %v less than the extension; try again",
				driver.ErrUnavailable, lockerr.Round(ext.until.Sub(h.validity.deadline)))
		}
	}
	h.renewal.extensions = rest
}

func (r *renewalState) failExtensions(err error) {
	for _, ext := range r.extensions {
		ext.reply <- err
	}
	r.extensions = nil
}

// retryExtensions fails the extensions with err, except those that have time for a retry that it asks for.
func (r *renewalState) retryExtensions(err error, at time.Time) {
	r.extensions = slices.DeleteFunc(r.extensions, func(ext *extension) bool {
		if ext.notBefore, ext.sent = at, false; lockerr.AsksForRetry(err) && at.Before(ext.giveUp) {
			return false
		}
		ext.reply <- err
		return true
	})
}
