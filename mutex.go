package holdfast

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Mutex is a named lock that has one owner at a time among all clients of a store. It also excludes
// the goroutines of one process from each other.
type Mutex struct {
	client *Client
	name   string
	kind   driver.Kind // RWMutex and Semaphore wrap a Mutex with another kind
	opts   MutexOptions

	permits, limit int     // the permits to acquire and the limit, if this is a semaphore
	neverReentrant bool    // set for elections and jobs, whose errors must not suggest Reentrant
	waitSetting    string  // names opts.Wait in errors if the caller has not chosen that limit
	blocked        *func() // see engine.WaitLimits; a pointer keeps Mutex comparable
}

// Mutex returns the mutex with the given name.
func (c *Client) Mutex(name string, o *MutexOptions) *Mutex {
	m := &Mutex{client: c, name: name, kind: driver.Mutex}
	if o != nil {
		m.opts = *o
	}
	return m
}

// Name returns the lock's name.
func (m *Mutex) Name() string {
	if m == nil {
		return ""
	}
	return m.name
}

// Lock acquires the lock, waiting while another owner holds it. The context limits only
// the wait; the lease has its own context. The usual errors are:
//
//   - a [*HeldError] that also matches the context's error if ctx is done, or
//     context.DeadlineExceeded if MutexOptions.Wait has passed;
//   - [ErrDeadlock], at once, if ctx already holds the lock; see [WithoutLeases];
//   - the store's last error, such as [ErrUnavailable] or [ErrRefused], if it keeps
//     failing or has never replied; see MutexOptions.Patience.
//
// After an error the caller holds nothing. A late grant is released in the background.
func (m *Mutex) Lock(ctx context.Context) (*Lease, error) {
	return m.lock(ctx, func(key engine.Key, cfg engine.HoldConfig) (*engine.Handle, error) {
		limits := m.opts.waitLimits(m.client.TTL())
		if m.blocked != nil {
			limits.Blocked = *m.blocked
		}
		return m.client.wait(ctx, key, cfg, &limits)
	})
}

// TryLock acquires the lock if it is free. It returns a [*HeldError] if the lock is held,
// or reserved for a waiter in the store's queue. It makes one attempt and does not queue
// behind other goroutines. On SQL servers and Redlock, it waits for up to a second if a free
// lock is being left to a waiter that has been overtaken.
//
// TryLock, and so holdfast run --no-wait, can fail on a free lock just after another call has
// given up, usually for a few milliseconds. The other call leaves the queue in the background, so
// that a cancellation never waits for the store.
// To be sure of a free lock, use [Mutex.Lock] with a short Wait.
func (m *Mutex) TryLock(ctx context.Context) (*Lease, error) {
	return m.lock(ctx, func(key engine.Key, cfg engine.HoldConfig) (*engine.Handle, error) {
		return m.client.engine.TryLock(ctx, key, cfg)
	})
}

type acquireFunc func(engine.Key, engine.HoldConfig) (*engine.Handle, error)

var errNoClient = lockerr.Invalid("the lock has no client; get it from a client that Open or New returned")

// lock obtains a lease and reports the outcome to the observer.
func (m *Mutex) lock(ctx context.Context, acquire acquireFunc) (*Lease, error) {
	if m == nil || m.client.checkOpened() != nil {
		return nil, wrap("lock", m.Name(), errNoClient)
	}
	if !m.client.observed() {
		l, _, err := m.acquireOrReenter(ctx, acquire)
		return l, wrapContext(ctx, "lock", m.name, err)
	}
	start := time.Now()
	m.emitRequested(ctx)
	l, nested, err := m.acquireOrReenter(ctx, acquire)
	err = wrapContext(ctx, "lock", m.name, err)
	m.emitOutcome(ctx, l, nested, err, time.Since(start))
	return l, err
}

// emitRequested and emitOutcome keep their large events off the stack of a waiting caller.
func (m *Mutex) emitRequested(ctx context.Context) {
	m.client.emit(ctx, Event{Kind: Requested, Name: m.name, LockKind: m.kind.String()})
}

func (m *Mutex) emitOutcome(ctx context.Context, l *Lease, nested bool, err error, waited time.Duration) {
	e := Event{Kind: Waited, Name: m.name, LockKind: m.kind.String(), Err: err, Waited: waited}
	if err == nil {
		e.Kind, e.Owner, e.Token, e.Nested = Acquired, l.handle.Record().Owner, l.Token(), nested
	}
	m.client.emit(ctx, e)
}

func (m *Mutex) acquireOrReenter(ctx context.Context, acquire acquireFunc) (_ *Lease, nested bool, err error) {
	c := m.client
	cfg, err := m.holdConfig()
	if err != nil {
		return nil, false, err
	}
	if err := c.checkActive(ctx); err != nil {
		return nil, false, err
	}
	if shared, err := m.checkNesting(ctx); shared != nil || err != nil {
		return shared, true, err
	}
	h, err := acquire(engine.Key{Name: m.name, Kind: m.kind}, cfg)
	if err != nil {
		err = explainWait(ctx, m.name, lockerr.Limit{Duration: m.opts.Wait, Setting: cmp.Or(m.waitSetting, lockerr.WaitSetting)}, err)
		c.nameHolder(ctx, err)
		return nil, false, m.explainOwnHold(err)
	}
	return c.newLease(ctx, h), false, nil
}

// explainOwnHold notes in a HeldError that the holder is the caller's own client, and so may be
// the caller. An agent is left out, because it holds locks for others.
func (m *Mutex) explainOwnHold(err error) error {
	if _, ok := err.(*engine.HeldError); ok {
		err = wrap("", m.name, err)
	}
	held, ok := err.(*HeldError)
	if !ok || held.Owner != m.client.id[:8] || m.client.agent.Serves() {
		return err
	}
	held.own = !held.Resting && !held.Reserved && !held.Erased && m.kind != driver.Permit
	if held.own && m.opts.Reentrant {
		held.remedy = "if the caller itself is the holder, give the nested call a context from Lease.Context"
	}
	return held
}

// holdConfig validates the lock's name, kind and options.
func (m *Mutex) holdConfig() (cfg engine.HoldConfig, err error) {
	c := m.client
	if err := c.checkName(m.name); err != nil {
		return cfg, err
	}
	if !c.profile.Supports(m.kind) {
		if m.kind == driver.Permit {
			return cfg, c.engine.Unsupported("semaphores")
		}
		return cfg, c.engine.Unsupported("read-write locks")
	}
	if m.kind == driver.Permit {
		if err := driver.CheckPermits(m.permits, m.limit); err != nil {
			return cfg, lockerr.Invalid("%w", err)
		}
	}
	cfg, err = m.opts.holdConfig(c.profile, &c.opts)
	cfg.Permits, cfg.Capacity = m.permits, m.limit
	return cfg, err
}

// checkWithRecord validates a mutex that has a record of the given kind.
func (m *Mutex) checkWithRecord(ctx context.Context, kind record.Kind) error {
	if err := m.client.checkRecordCall(m.name, kind); err != nil {
		return err
	}
	_, err := m.holdConfig()
	return cmp.Or(err, m.client.checkActive(ctx))
}
