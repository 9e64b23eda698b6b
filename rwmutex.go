package holdfast

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// An RWMutex is a named lock that any number of readers or one writer can hold, among all clients of
// a store.
//
// Readers and writers are served in order of arrival. A waiting writer holds back the readers that
// arrive after it, and the readers that wait for a writer proceed together. Each reader has its own
// [Lease], with its own token and expiry.
//
// A [Mutex] of the same name excludes readers and writers. Only an RWMutex excludes the read-write
// locks of Redisson and Curator, because they ignore a mutex.
//
// A program can therefore change from a Mutex while others still use one. On PostgreSQL and MySQL,
// give that Mutex the option Fair, or it overtakes other waiters.
type RWMutex struct {
	read, write Mutex
}

// RWMutexOptions configures an [RWMutex]. Its fields are as in
// [MutexOptions].
type RWMutexOptions struct {
	// TTL is how long the store keeps a hold after its last renewal.
	TTL time.Duration

	// NoRenew disables renewal, so a lease ends within one TTL.
	NoRenew bool

	// MaxHold ends a lease this long after the grant.
	MaxHold time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration

	// Wait limits how long Lock and RLock wait.
	Wait time.Duration

	// Patience is how long Lock and RLock keep retrying while the store is unavailable.
	Patience time.Duration

	// MaxWaiters limits how many of the client's goroutines may wait for the lock. Readers
	// and writers are counted separately.
	MaxWaiters int

	// Reentrant lets a context that holds the lock for writing call Lock again. RLock is
	// always reentrant.
	Reentrant bool
}

// RWMutex returns the read-write lock with the given name.
func (c *Client) RWMutex(name string, o *RWMutexOptions) *RWMutex {
	o = cmp.Or(o, new(RWMutexOptions))
	// Each call has its own ticket, so that all waiting readers can proceed together, and a
	// writer holds back readers even while another goroutine of its client is writing.
	write := Mutex{client: c, name: name, kind: driver.Write, opts: MutexOptions{
		TTL: o.TTL, NoRenew: o.NoRenew, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait,
		Patience: o.Patience, MaxWaiters: o.MaxWaiters, Reentrant: o.Reentrant, Fair: true,
	}}
	read := write
	read.kind = driver.Read
	return &RWMutex{read: read, write: write}
}

func (rw *RWMutex) reader() *Mutex {
	if rw == nil {
		return nil
	}
	return &rw.read
}

func (rw *RWMutex) writer() *Mutex {
	if rw == nil {
		return nil
	}
	return &rw.write
}

// Name returns the lock's name.
func (rw *RWMutex) Name() string { return rw.writer().Name() }

// Lock acquires the lock for writing, waiting while a reader or another writer holds it.
// The errors are those of [Mutex.Lock]. If ctx holds the lock only for reading, Lock returns
// [ErrDeadlock] at once, because a read lock cannot be upgraded.
func (rw *RWMutex) Lock(ctx context.Context) (*Lease, error) { return rw.writer().Lock(ctx) }

// TryLock acquires the lock for writing if nobody holds it or waits for it. Otherwise it
// returns a [*HeldError].
func (rw *RWMutex) TryLock(ctx context.Context) (*Lease, error) { return rw.writer().TryLock(ctx) }

// Do runs fn while it holds the lock for writing. See [Mutex.Do].
func (rw *RWMutex) Do(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	return rw.writer().Do(ctx, fn)
}

// TryDo is like [RWMutex.Do], but does not wait.
func (rw *RWMutex) TryDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	return rw.writer().TryDo(ctx, fn)
}

// RLock acquires the lock for reading, waiting while a writer holds it or arrived earlier.
// The errors are those of [Mutex.Lock].
//
// If ctx already holds the lock in any way, RLock sends no request and does not wait. The
// new lease shares that hold, with its token and options. When only such read leases remain
// of a write lock, it becomes a read lock, as after [Lease.Downgrade].
func (rw *RWMutex) RLock(ctx context.Context) (*Lease, error) { return rw.reader().Lock(ctx) }

// TryRLock acquires the lock for reading if no writer holds it or waits for it. Otherwise
// it returns a [*HeldError].
func (rw *RWMutex) TryRLock(ctx context.Context) (*Lease, error) { return rw.reader().TryLock(ctx) }

// RDo runs fn while it holds the lock for reading. See [Mutex.Do].
func (rw *RWMutex) RDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	return rw.reader().Do(ctx, fn)
}

// TryRDo is like [RWMutex.RDo], but does not wait.
func (rw *RWMutex) TryRDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	return rw.reader().TryDo(ctx, fn)
}

// Downgrade turns a lease from [RWMutex.Lock] into a read lease, without letting a writer
// in between. The lease keeps its token and its contexts. Other readers can then acquire
// the lock, unless another reentrant lease still holds it for writing.
//
// The caller must stop writing before it calls Downgrade, whatever the result. After
// [ErrUnavailable] or [ErrRefused] the lease is still held, but it may keep other readers
// out until Downgrade is called again. Downgrade does nothing to any other read lease, and
// returns [ErrInvalid] for the lease of any other kind of lock.
func (l *Lease) Downgrade(ctx context.Context) error {
	if !l.acquired() {
		return wrap("downgrade", "", errNeverAcquired)
	}
	if kind := l.handle.Kind(); kind != driver.Read && kind != driver.Write {
		return wrap("downgrade", l.Name(), lockerr.Invalid("a %v cannot become a read lock; acquire it with RWMutex.Lock", kind))
	}
	return wrapContext(ctx, "downgrade", l.Name(), l.handle.Downgrade(ctx))
}
