package holdfast

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Options configures a [Client]. A nil *Options selects the defaults.
type Options struct {
	// Label describes the client to operators. It is shown with the client's locks.
	Label string

	// Program is shown as the holder's program. The default is the name of the executable.
	Program string

	// TTL is the TTL of each lock that sets none. The default is the parameter ttl of the URL, and
	// otherwise 30 s. It gives at least 30 s to a lock that nothing renews, after NoRenew or Detach.
	TTL time.Duration

	// Timeout limits one request to the store. A third of the TTL is used if that is
	// shorter. The default is 3 s. Lease.Unlock has its own limit. A Timeout that no
	// request can meet, below 20 µs or in memory and SQLite 1 µs, is invalid.
	//
	// Renewals are the exception: a reply counts until the lease's deadline, and Timeout
	// only decides how soon another request is sent.
	Timeout time.Duration

	// Drift is the largest assumed difference between the clock rates of this machine
	// and the store, as a fraction up to 0.25. The default is 0.01.
	Drift float64

	// NoPing makes Open succeed even if the store is unreachable or cannot grant locks.
	// Use it in programs that must start without the store, or that only inspect it.
	// Open still fails if a local file cannot be opened.
	NoPing bool

	// Observer receives the client's events. It is called synchronously from several
	// goroutines. It must not block or call the client.
	Observer func(context.Context, Event)

	// Monitors receive the events after Observer, in order and under the same rules.
	Monitors []Monitor

	// Deadlocks says what the client does about calls that wait for each other's locks. The
	// default is ReportDeadlocks.
	Deadlocks DeadlockPolicy

	// Epoch adds Epoch × 2^53 to the tokens of leases, leaders and events, which then exceed every
	// token of an earlier epoch. Raise it when you move to another store. The parameter epoch of
	// a URL takes precedence, because it changes together with the store.
	//
	// The tokens of a [Holder], a [RunInfo] and a [Handle] are the store's own, without the epoch.
	// A token with one does not fit a float64, so put it in JSON as a string.
	Epoch uint8

	//lint:ignore U1000 access.Of reaches it through a promoted method.
	agentField
}

// MutexOptions configures a [Mutex].
type MutexOptions struct {
	// TTL is how long the store keeps the lock after the last renewal. It ranges from
	// the store's minimum to ten years. The default is Options.TTL. On ZooKeeper, the lock of a
	// client that died or lost its connection lasts for the session timeout instead.
	TTL time.Duration

	// NoRenew disables renewal, so the lease ends within one TTL. By default the lock
	// is renewed every third of the TTL. Once the lease has ended, Extend and Unlock return ErrLost.
	NoRenew bool

	// MaxHold ends the lease this long after the grant, so that a hung job cannot keep
	// the lock. Zero means no limit. Less than 1 µs is invalid.
	MaxHold time.Duration

	// AtLeast keeps the lock held for at least this long after the grant, even after
	// Unlock. A short job then runs once although several machines start it at about
	// the same time. The TTL is raised to AtLeast, so the lock also stays held that
	// long if the holder dies, except on SQLite, which frees a dead holder's lock at
	// once. The client still checks for a loss every third of the configured TTL.
	AtLeast time.Duration

	// Margin is how long before the lock's expiry the lease ends if renewals fail. It
	// gives the holder time to stop. The allowance for Drift is added, and the sum must
	// not exceed half of the TTL. The default is a tenth of the TTL. On ZooKeeper, the
	// limit is also a quarter of the session timeout, and the default at most a tenth of it.
	Margin time.Duration

	// Wait limits how long Lock waits for a holder or a failing store. It does not
	// interrupt the first attempt, so a free lock is acquired however short Wait is;
	// Options.Timeout limits that attempt. Zero means until the context is done.
	Wait time.Duration

	// Patience is how long Lock keeps retrying while the store is unavailable or refuses
	// for now, as in a failover; -1 means no limit. The default is the whole of Wait.
	// Without Wait it is one TTL, or about a second if the store is out of memory or
	// disk space. If the store has never replied to this client, Lock fails at the
	// first error.
	//
	// Unlike Wait, it also interrupts the first attempt, so with a few milliseconds Lock
	// reports a healthy store as unavailable. Allow at least a few hundred.
	Patience time.Duration

	// MaxWaiters limits how many of the client's goroutines may wait for the lock.
	// Further calls return ErrTooManyWaiters. Zero means no limit.
	MaxWaiters int

	// Reentrant lets a context that holds the lock acquire it again through the same
	// client, which otherwise returns ErrDeadlock. No request is sent, the leases share
	// one token, and the last Unlock releases the lock.
	//
	// The holder is the context, and not the goroutine. A nested call therefore needs the
	// context of Do or of [Lease.Context], and waits for its own caller with any other.
	// Goroutines that share such a context do not exclude each other, so start them with
	// [WithoutLeases]. A call through context.WithoutCancel returns ErrDeadlock.
	Reentrant bool

	// Fair grants the lock to fair calls in the order in which they reach the store, across
	// all clients. Each call has its own place in the store's queue, and TryLock does not
	// overtake one. Calls without Fair, and other libraries, may still get the lock in between.
	// A quorum has no queue and returns ErrInvalid.
	//
	// A waiter that the queue has dropped, as after a pause, joins it again at the back. On SQL
	// servers, the waiter gets its old position back if it returns within a minute. On Redis, it
	// does so if it had only lost its connection.
	Fair bool

	// NoHandoff makes every Unlock release the lock in the store. By default, for 10 ms
	// after a grant, Unlock may pass the lock to a waiting goroutine of the same client,
	// which gets a greater token. Such an Unlock usually sends no request, so it cannot notice
	// that the store has just lost the lock. Fair, NoRenew, MaxHold and AtLeast imply NoHandoff.
	NoHandoff bool
}

const (
	defaultTTL     = 30 * time.Second
	defaultTimeout = engine.DefaultTimeout
	defaultDrift   = 0.01
	maxDrift       = 0.25
)

func (o *Options) withDefaults(p driver.Profile) (Options, error) {
	var r Options
	if o != nil {
		r = *o
	}
	r.Timeout = cmp.Or(r.Timeout, defaultTimeout)
	r.Drift = cmp.Or(r.Drift, defaultDrift)
	if r.Timeout < 0 {
		return r, lockerr.Invalid("Timeout %v is negative; use 0 for the default of %v", r.Timeout, defaultTimeout)
	}
	least := lockerr.MinTimeout
	if p.Clock == driver.SharedClock {
		least = lockerr.MinLocalTimeout
	}
	if err := lockerr.CheckTimeout("Timeout", r.Timeout, least); err != nil {
		return r, err
	}
	if err := checkClientTTL(r.TTL, p); err != nil {
		return r, err
	}
	if !(r.Drift > 0 && r.Drift <= maxDrift) { // also rejects NaN
		return r, lockerr.Invalid("Drift %v is out of range; use a fraction above 0 and up to %v", r.Drift, maxDrift)
	}
	if i := slices.Index(r.Monitors, nil); i >= 0 {
		return r, lockerr.Invalid("Monitors[%d] is nil; remove it", i)
	}
	r.Monitors = slices.Clone(r.Monitors)
	if r.Deadlocks > IgnoreDeadlocks {
		return r, lockerr.Invalid("Deadlocks %d is unknown; use ReportDeadlocks, BreakDeadlocks or IgnoreDeadlocks", r.Deadlocks)
	}
	return r, nil
}

// checkClientTTL accepts 0, because a store that cannot take 30 s can still take the TTL of a call.
func checkClientTTL(ttl time.Duration, p driver.Profile) error {
	const setting = "the default TTL, from the parameter ttl or Options.TTL,"
	if ttl != 0 && ttl < p.MinTTL {
		return lockerr.Invalid("%s is too short for the %s store; use at least %v", setting, p.Name, p.MinTTL)
	}
	if limit := engine.MaxTTL(p); ttl > limit {
		return lockerr.Invalid("%s is too long for the %s store; use at most %v", setting, p.Name, limit)
	}
	return nil
}

// checkName applies the rules of all stores and this store's length limit.
func (c *Client) checkName(name string) error {
	if err := c.checkOpened(); err != nil {
		return err
	}
	return c.engine.CheckName(name)
}

// checkRecordCall returns an error unless the store can keep a record of that kind and name.
func (c *Client) checkRecordCall(name string, kind record.Kind) error {
	if err := c.checkOpened(); err != nil {
		return err
	}
	return c.records.CheckCall(name, kind)
}

// holdConfig applies the defaults and validates the options for a store.
func (o MutexOptions) holdConfig(p driver.Profile, client *Options) (engine.HoldConfig, error) {
	ttl := o.effectiveTTL(client.TTL)
	cfg := engine.HoldConfig{
		TTL: ttl, BaseTTL: o.baseTTL(client.TTL), StopTime: cmp.Or(o.Margin, ttl/10), DriftRate: client.Drift,
		FixedStop: o.Margin > 0, NoRenew: o.NoRenew, MaxHold: o.MaxHold, MinHold: o.AtLeast,
		Fair: o.Fair, NoHandoff: o.NoHandoff,
	}
	cfg.DetachedTTL = min(o.unrenewedTTL(client.TTL), engine.MaxTTL(p))
	if err := o.checkNotNegative(); err != nil {
		return cfg, err
	}
	if err := lockerr.CheckTimeout("MaxHold", o.MaxHold, lockerr.MinLocalTimeout); err != nil {
		return cfg, err
	}
	if o.Fair && !p.Fair && !p.Queue {
		return cfg, lockerr.Invalid("Fair is not supported by the %s store, which has no queue; remove it or use another store", p.Name)
	}
	if cfg.BaseTTL < p.MinTTL {
		return cfg, lockerr.Invalid("TTL %v is too short for the %s store; use at least %v", cfg.BaseTTL, p.Name, p.MinTTL)
	}
	if limit := engine.MaxTTL(p); ttl > limit {
		name := "TTL"
		if ttl == o.AtLeast {
			name = "AtLeast"
		}
		return cfg, lockerr.Invalid("%s %v is too long for the %s store; use at most %v", name, ttl, p.Name, limit)
	}
	if o.Margin > 0 && o.Margin > ttl/2-cfg.Drift(ttl) {
		return cfg, lockerr.Invalid("Margin %v and the drift allowance %v exceed half of the TTL %v; lower the Margin",
			o.Margin, cfg.Drift(ttl), ttl)
	}
	return cfg, nil
}

func (o MutexOptions) checkNotNegative() error {
	for _, d := range []struct {
		name  string
		value time.Duration
	}{
		{"TTL", o.TTL}, {"MaxHold", o.MaxHold}, {"AtLeast", o.AtLeast}, {"Margin", o.Margin}, {"Wait", o.Wait},
	} {
		if d.value < 0 {
			return lockerr.Invalid("%s %v is negative; use 0 for the default", d.name, d.value)
		}
	}
	if o.Patience < -1 {
		return lockerr.Invalid("Patience %v is negative; use -1 for no limit", o.Patience)
	}
	if o.MaxWaiters < 0 {
		return lockerr.Invalid("MaxWaiters %d is negative; use 0 for no limit", o.MaxWaiters)
	}
	return nil
}

// baseTTL returns the lock's TTL apart from AtLeast. The client's TTL is 0 if it has none.
func (o MutexOptions) baseTTL(clientTTL time.Duration) time.Duration {
	if o.NoRenew {
		return o.unrenewedTTL(clientTTL)
	}
	return cmp.Or(o.TTL, clientTTL, defaultTTL)
}

// unrenewedTTL returns the TTL for a time in which nothing renews the lock. It limits the work,
// which whoever has chosen the client's TTL may not know.
func (o MutexOptions) unrenewedTTL(clientTTL time.Duration) time.Duration {
	return cmp.Or(o.TTL, max(clientTTL, defaultTTL))
}

func (o MutexOptions) effectiveTTL(clientTTL time.Duration) time.Duration {
	return max(o.baseTTL(clientTTL), o.AtLeast)
}

// waitLimits returns the limits of a wait that starts now.
func (o MutexOptions) waitLimits(clientTTL time.Duration) engine.WaitLimits {
	limits := engine.WaitLimits{Patience: o.Patience, MaxWaiters: o.MaxWaiters}
	switch {
	case o.Wait > 0:
		limits.Deadline, limits.Patience = time.Now().Add(o.Wait), cmp.Or(o.Patience, -1)
	case o.Patience == 0:
		limits.Patience, limits.FailIfFull = o.effectiveTTL(clientTTL), true
	}
	return limits
}
