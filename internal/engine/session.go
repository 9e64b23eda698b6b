package engine

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// In a store with sessions, a reply confirms a hold only for a part of the session timeout,
// however long the TTL is. The server chooses that timeout, so it is first known at the grant.

// inSession returns c with its times limited to what a session can confirm at once.
func (c HoldConfig) inSession(timeout time.Duration) HoldConfig {
	if timeout == 0 {
		return c
	}
	c.TTL, c.BaseTTL = min(c.TTL, timeout/2), min(c.BaseTTL, timeout/2)
	if !c.FixedStop {
		c.StopTime = min(c.StopTime, timeout/10)
	}
	return c
}

// SessionTimeout returns the timeout of the hold's session, or 0 if it has none.
func (hd *Handle) SessionTimeout() time.Duration { return hd.hold.session }

// timing returns the configuration from which the hold's margins and delays are computed.
func (h *hold) timing() HoldConfig { return h.cfg.inSession(h.session) }

// checkSessionMargin rejects a margin that would leave no time for renewals.
func (h *hold) checkSessionMargin() error {
	if h.session == 0 || h.timing().StopTime <= h.session/4 {
		return nil
	}
	return lockerr.Invalid("Margin %v exceeds a quarter of the session timeout %v; lower the Margin", h.cfg.StopTime, h.session)
}

// awaitsSessionLocked reports whether the session has confirmed only a part of the first
// TTL. A NoRenew hold then sends renewals for the rest, which do not prolong it in the store.
func (h *hold) awaitsSessionLocked() bool {
	return h.session > 0 && h.validity.expiry.Add(roundingDrift).Before(h.ttlEnd())
}

// ttlEnd returns when the first TTL ends, on the engine's clock.
func (h *hold) ttlEnd() time.Time { return h.granted.Add(h.cfg.TTL - h.latency) }

func (h *hold) extensionTooLong() error {
	return fmt.Errorf("%w: the extension is too long for a session timeout of %v; extend by less, or rely on automatic renewal",
		driver.ErrRefused, h.session)
}
