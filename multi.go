package holdfast

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// MaxNames is the largest number of names in a [Multi].
const MaxNames = 1000

// A Multi locks several names together: a call gets all of them or none. Each name is an ordinary
// [Mutex] in the store, so a Multi excludes every other holder of any of its names, and works on
// every store.
//
// A call first asks for all names at once. If one is held, it releases those after it, and goes on
// with one name at a time, in byte order. While it waits for a name, it holds only those before it,
// so callers cannot deadlock each other, whatever order they give. Another caller's TryLock can find
// the later names held for a moment, and the observer sees them as [GivenBack]. A call that waits for
// at most a second acquires its first name alone, so one of two such calls for a free list succeeds.
//
// Free names share their round trips on Redis, PostgreSQL and MySQL. A store that cannot batch
// requests gets eight at a time. On Redis Cluster, the names need no common hash tag.
type Multi struct {
	client *Client
	names  []string // sorted and distinct
	opts   MutexOptions
}

// MultiOptions configures a [Multi]. Its fields are as in
// [MutexOptions].
type MultiOptions struct {
	// TTL is how long the store keeps each lock after its last renewal.
	TTL time.Duration

	// MaxHold ends the lease this long after the last name was acquired.
	MaxHold time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration

	// Wait limits how long Lock waits for all names together.
	Wait time.Duration

	// Patience is how long Lock keeps retrying while the store is unavailable.
	Patience time.Duration

	// Reentrant lets a context that already holds some of the names call Lock. Those names
	// were not acquired in order, so two such callers can deadlock.
	Reentrant bool

	// Fair waits for each name in order of arrival.
	Fair bool
}

// Multi returns the lock on all of the given names, of which there may be 1 to [MaxNames]. A repeated
// name counts once.
func (c *Client) Multi(names []string, o *MultiOptions) *Multi {
	o = cmp.Or(o, new(MultiOptions))
	return &Multi{client: c, names: slices.Compact(slices.Sorted(slices.Values(names))), opts: MutexOptions{
		TTL: o.TTL, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait, Patience: o.Patience,
		Reentrant: o.Reentrant, Fair: o.Fair,
	}}
}

// Names returns the names in the order in which a call waits for them.
func (m *Multi) Names() []string {
	if m == nil {
		return nil
	}
	return slices.Clone(m.names)
}

// Lock acquires all names, waiting for each in turn. If one is lost during a later wait,
// it releases the others and starts again. The errors are those of [Mutex.Lock], for the
// name that could not be acquired, and [ErrRevoked] if an operator revokes an earlier name.
//
// After an error the caller holds nothing. If ctx is done or the store has failed, the
// other names are released in the background.
func (m *Multi) Lock(ctx context.Context) (*MultiLease, error) {
	if err := m.check(ctx); err != nil {
		return nil, err
	}
	limits := m.opts.waitLimits(m.client.TTL())
	batch := m.newBatch(ctx, &limits) // It ends with the first round.
	for {
		limits.Holding = make([]*engine.Handle, 0, len(m.names))
		l, lost, err := m.acquireAll(ctx, batch, func(ctx context.Context, key engine.Key, cfg engine.HoldConfig) (*engine.Handle, error) {
			h, err := batch.Take(ctx, key, cfg)
			if h == nil && err == nil {
				h, err = m.client.wait(ctx, key, cfg, &limits)
			}
			limits.Holding = append(limits.Holding, h) // not used after an error
			return h, err
		})
		if !lost || limits.Expired() {
			return l, err
		}
	}
}

// TryLock acquires all names if they are free. Otherwise it returns the [*HeldError] of
// the first that is not. Other callers may briefly find the other names held.
func (m *Multi) TryLock(ctx context.Context) (*MultiLease, error) {
	if err := m.check(ctx); err != nil {
		return nil, err
	}
	batch := m.newBatch(ctx, nil)
	l, _, err := m.acquireAll(ctx, batch, func(ctx context.Context, key engine.Key, cfg engine.HoldConfig) (*engine.Handle, error) {
		if h, err := batch.Take(ctx, key, cfg); h != nil || err != nil {
			return h, err
		}
		return m.client.engine.TryLock(ctx, key, cfg)
	})
	return l, err
}

// Do runs fn while it holds all names. See [Mutex.Do].
func (m *Multi) Do(ctx context.Context, fn func(ctx context.Context, lease *MultiLease) error) error {
	l, err := m.Lock(ctx)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

// TryDo is like [Multi.Do], but does not wait.
func (m *Multi) TryDo(ctx context.Context, fn func(ctx context.Context, lease *MultiLease) error) error {
	l, err := m.TryLock(ctx)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

func (m *Multi) mutex(name string) *Mutex { return m.client.Mutex(name, &m.opts) }

// check returns the errors that need no request, before any name is acquired.
func (m *Multi) check(ctx context.Context) error {
	if m == nil || m.client.checkOpened() != nil {
		return wrap("lock", "", errNoClient)
	}
	if n := len(m.names); n < 1 || n > MaxNames {
		return wrap("lock", "", lockerr.Invalid("a Multi has %d names; use 1 to %d", n, MaxNames))
	}
	for _, name := range m.names {
		mutex := m.mutex(name)
		_, err := mutex.holdConfig()
		if outer := mutex.outerLease(ctx); err == nil && outer != nil {
			err = mutex.checkReentry(ctx, outer)
		}
		if err != nil {
			return wrap("lock", name, err)
		}
	}
	return nil
}

// newBatch returns a batch of the names that ctx does not hold already.
func (m *Multi) newBatch(ctx context.Context, limits *engine.WaitLimits) *engine.Batch {
	b := &engine.Batch{Engine: m.client.engine, Limits: limits}
	for _, name := range m.names {
		if m.mutex(name).outerLease(ctx) == nil {
			b.Keys = append(b.Keys, engine.Key{Name: name, Kind: driver.Mutex})
		}
	}
	// Two calls that try the same free list could each get a part, and both fail. So the first name
	// goes alone, unless the call has time to wait for the other's part.
	nearDeadline := limits == nil || !limits.Deadline.IsZero() && time.Until(limits.Deadline) <= time.Second
	if nearDeadline && len(b.Keys) > 0 {
		b.Keys = b.Keys[1:]
	}
	return b
}

// acquireAll acquires the names in order, and releases them again if that fails. It ends the batch
// that acquire draws on, and reports whether it failed because it lost one of the names.
func (m *Multi) acquireAll(
	ctx context.Context, batch *engine.Batch, acquire func(context.Context, engine.Key, engine.HoldConfig) (*engine.Handle, error),
) (_ *MultiLease, lost bool, err error) {
	l := &MultiLease{values: ctx}
	wait, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for _, name := range m.names {
		var lease *Lease
		lease, err = m.mutex(name).lock(wait, func(key engine.Key, cfg engine.HoldConfig) (*engine.Handle, error) {
			cfg.DeferMaxHold = true
			return acquire(wait, key, cfg)
		})
		if err != nil {
			break
		}
		lease.inseparable = true
		l.leases = append(l.leases, lease)
		lease.handle.CancelAtEnd(wait, stop)
	}
	batch.Discard()
	name, cause := l.firstEnded()
	if err == nil && cause == nil {
		for _, lease := range l.leases {
			lease.handle.StartMaxHold()
		}
		return l, false, nil
	}
	if cause != nil && ctx.Err() == nil {
		lost = errors.Is(cause, ErrLost)
		err = wrap("lock", name, endedEarly(cause))
	}
	// A caller that may try again at once must not meet its own locks. Any other must not wait.
	l.rollBack(errors.Is(err, ErrHeld) && ctx.Err() == nil)
	return nil, lost, cmp.Or(err, wrapContext(ctx, "lock", name, lockerr.FromContext(ctx)))
}

// endedEarly returns the error of a call whose lease on one name ended before it had all.
// That is not ErrLost, because no work has run.
func endedEarly(cause error) error {
	if errors.Is(cause, ErrLost) {
		return lockerr.FromStore(errors.New("it was lost before the other names were acquired"))
	}
	return cause
}
