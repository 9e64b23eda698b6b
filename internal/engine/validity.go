package engine

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// A hold is valid until
//
//	deadline = sent + TTL − margin
//	margin   = drift + stop time + skew
//
// Sent is when the granted request left the client, so the TTL starts and ends later
// in the store. Drift allows for clocks that run at different rates. The stop time lets
// the holder stop before the store can grant the lock again. Skew is how far ahead the
// clock of a server is that could take over in a failover.

const (
	// roundingDrift allows for the rounding of TTLs to milliseconds on both sides.
	roundingDrift = 2 * time.Millisecond

	maxTTL = 10 * 365 * 24 * time.Hour
)

// MaxTTL returns the longest TTL that a hold may have in a store.
func MaxTTL(p driver.Profile) time.Duration {
	if p.MaxTTL == 0 {
		return maxTTL
	}
	return min(p.MaxTTL, maxTTL)
}

// HoldConfig holds the validated options of a hold. A grant can go to any waiter with
// an equal HoldConfig.
type HoldConfig struct {
	TTL          time.Duration // at least MinHold
	BaseTTL      time.Duration // the TTL before it was raised to MinHold; sets the pace of renewals
	DetachedTTL  time.Duration // the TTL after Handle.Detach
	StopTime     time.Duration // MutexOptions.Margin
	DriftRate    float64       // a fraction of the TTL
	FixedStop    bool          // the caller chose StopTime, so it must not be lowered
	NoRenew      bool
	Fair         bool
	NoHandoff    bool
	DeferMaxHold bool          // MaxHold counts from Handle.StartMaxHold, not from the grant
	MaxHold      time.Duration // 0 means no limit
	MinHold      time.Duration // MutexOptions.AtLeast

	Permits, Capacity int // for a semaphore only
}

// Drift returns the allowance for clock drift over ttl.
func (c HoldConfig) Drift(ttl time.Duration) time.Duration {
	return time.Duration(float64(ttl)*c.DriftRate) + roundingDrift
}

// margin returns how long before its expiry a hold ends. It is capped so that a TTL
// of a few milliseconds remains usable.
func (c HoldConfig) margin(ttl, skew time.Duration) time.Duration {
	return min(c.Drift(ttl)+c.StopTime+skew, ttl/2)
}

// ttlFor returns the TTL that puts the deadline at least d after the request is sent.
func (c HoldConfig) ttlFor(d, skew time.Duration) time.Duration {
	ttl := time.Duration(float64(d+c.StopTime+roundingDrift+skew)/(1-c.DriftRate)) + time.Millisecond
	return max(ttl, c.TTL)
}

// minUsable returns how much time a new hold must have left to be given to a caller.
func (c HoldConfig) minUsable() time.Duration { return (c.TTL - c.margin(c.TTL, 0)) / 2 }

// needsConfirmation reports whether a notified grant is shorter than the TTL, or already due for
// renewal, or too old to be usable when it reaches its caller.
func (c HoldConfig) needsConfirmation(v driver.Validity) bool {
	if v.Session > 0 { // another request would confirm no more
		return false
	}
	age := time.Since(v.Sent)
	return v.TTL < c.TTL-roundingDrift || age > c.TTL/3 || v.TTL-c.margin(c.TTL, v.Early)-age < c.minUsable()+c.TTL/20
}

// maxRetryDelay returns the longest delay before a renewal is retried.
func (c HoldConfig) maxRetryDelay() time.Duration { return max(c.TTL/30, time.Millisecond) }

// batchWindow returns how early a hold may be renewed in order to join a batch. It is
// half of the renewal interval.
func (c HoldConfig) batchWindow() time.Duration { return c.BaseTTL / 6 }

// checkSuffices reports whether the renewal of a hold that expires in left only has to
// detect a loss. A raised TTL is restored once per third of it. Restoring it each time
// would keep the lock beyond MinHold even if the holder died early.
func (c HoldConfig) checkSuffices(left time.Duration) bool {
	return c.BaseTTL < c.TTL && left-c.BaseTTL/3 >= c.TTL-c.TTL/3
}

// requestTimeout returns the timeout of one request, given the client's limit.
func (c HoldConfig) requestTimeout(limit time.Duration) time.Duration {
	return min(limit, c.TTL/3)
}

// validity is the lifetime that the store confirmed, on the engine's clock.
type validity struct {
	deadline  time.Time // when the hold ends
	expiry    time.Time // when the store may free the lock
	renewAt   time.Time
	skew      time.Duration
	suspended time.Duration // the clock's suspended time before the request
}

// validity converts a store's reply. The caller read suspended before the request.
func (c HoldConfig) validity(v driver.Validity, suspended time.Duration) validity {
	sent := clock.FromSystem(v.Sent, suspended)
	// The margin must not shrink as a session nears its end.
	span := max(v.TTL, min(c.TTL, v.Session))
	interval := min(c.BaseTTL, v.TTL) / 3
	if v.Session > 0 { // It confirms less than its timeout, and a lease must outlast a failover.
		interval = min(interval, v.Session/10)
	}
	return validity{
		deadline: sent.Add(v.TTL - c.inSession(v.Session).margin(span, v.Early)),
		expiry:   sent.Add(v.TTL),
		// An extended hold is renewed as often as any other, because renewals also
		// detect that the store has lost it.
		renewAt:   sent.Add(interval),
		skew:      v.Early,
		suspended: suspended,
	}
}
