package holdfast

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Limits of a [Semaphore].
const (
	MaxLimit   = driver.MaxCapacity // the largest limit
	MaxPermits = driver.MaxPermits  // the most permits that one call can acquire
)

// A Semaphore limits how many permits all clients of a store hold at once.
//
// Permits are leased: each call gets a [Lease] that is renewed until [Lease.Unlock], and the permits
// of a crashed holder return when its TTL has passed. Calls are served in order of arrival, so a call
// for many permits holds back later calls for few.
//
// Every lease has its own token, but a resource cannot use the tokens to enforce the limit.
type Semaphore struct {
	lock Mutex
}

// SemaphoreOptions configures a [Semaphore]. Its fields are as in
// [MutexOptions].
type SemaphoreOptions struct {
	// TTL is how long the store keeps permits after their last renewal.
	TTL time.Duration

	// NoRenew disables renewal, so a lease ends within one TTL.
	NoRenew bool

	// MaxHold ends a lease this long after the grant.
	MaxHold time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration

	// Wait limits how long Acquire waits.
	Wait time.Duration

	// Patience is how long Acquire keeps retrying while the store is unavailable.
	Patience time.Duration

	// MaxWaiters limits how many of the client's goroutines may wait for permits.
	MaxWaiters int
}

// Semaphore returns the semaphore with the given name and a limit of 1 to [MaxLimit] permits.
//
// All callers must give the same limit. The store remembers it only while someone holds or waits for
// permits, so a semaphore needs no setup and no cleanup.
//
// To change the limit in a rolling upgrade, change the name as well. Both semaphores then grant
// permits until the old callers are gone.
func (c *Client) Semaphore(name string, limit int, o *SemaphoreOptions) *Semaphore {
	o = cmp.Or(o, new(SemaphoreOptions))
	// Each call has its own ticket, so that all calls that fit can proceed together.
	return &Semaphore{Mutex{client: c, name: name, kind: driver.Permit, limit: limit, opts: MutexOptions{
		TTL: o.TTL, NoRenew: o.NoRenew, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait,
		Patience: o.Patience, MaxWaiters: o.MaxWaiters, Fair: true,
	}}}
}

// permits returns the lock whose holds are n permits of s.
func (s *Semaphore) permits(n int) *Mutex {
	var m Mutex
	if s != nil {
		m = s.lock
	}
	m.permits = n
	return &m
}

// Name returns the semaphore's name.
func (s *Semaphore) Name() string { return s.permits(0).name }

// Limit returns the limit that the semaphore was created with.
func (s *Semaphore) Limit() int { return s.permits(0).limit }

// Acquire acquires n permits in one step, waiting until they are free and the earlier calls
// have been served. Unlocking the lease releases all of them. The errors are those of
// [Mutex.Lock], and:
//
//   - a [*LimitError] if the semaphore is in use with another limit;
//   - [ErrKind] if the name is in use as another kind of lock;
//   - [ErrInvalid] if n is less than 1, or exceeds the limit or [MaxPermits];
//   - [ErrDeadlock], at once, if n and the permits that ctx holds exceed the limit.
//
// Otherwise a context that already holds permits acquires more, like any other. Holders that
// all wait for more can wait forever, so ask for everything in one call.
//
// Background work waits for the permits of its caller, instead of failing with ErrDeadlock, if its
// context comes from [WithoutLeases].
func (s *Semaphore) Acquire(ctx context.Context, n int) (*Lease, error) {
	return s.permits(n).Lock(ctx)
}

// TryAcquire acquires n permits if that many are free and no waiting call needs them.
// Otherwise it returns a [*HeldError].
//
// On ZooKeeper, if many new processes need one semaphore at once, let them wait instead. A new
// client's refused TryAcquire reserves its permits for a few round trips.
func (s *Semaphore) TryAcquire(ctx context.Context, n int) (*Lease, error) {
	return s.permits(n).TryLock(ctx)
}

// Do runs fn while it holds n permits. See [Mutex.Do].
func (s *Semaphore) Do(ctx context.Context, n int, fn func(ctx context.Context, lease *Lease) error) error {
	return s.permits(n).Do(ctx, fn)
}

// TryDo is like [Semaphore.Do], but does not wait.
func (s *Semaphore) TryDo(ctx context.Context, n int, fn func(ctx context.Context, lease *Lease) error) error {
	return s.permits(n).TryDo(ctx, fn)
}

// Permits returns the number of permits that the lease acquired from a [Semaphore], or 0
// for any other kind of lock.
func (l *Lease) Permits() int {
	if !l.acquired() {
		return 0
	}
	return l.handle.Config().Permits
}

// A LimitError reports that a [Semaphore] is in use with the limit InUse, while the caller
// gave the limit Wanted. It matches [ErrKind].
type LimitError = driver.LimitError
