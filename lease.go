package holdfast

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/adoption"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A Lease is the right to work under a lock for a limited time. It is safe for
// concurrent use. Call Unlock when the work is done.
//
// A lease ends early if it is lost or revoked, if it reaches MaxHold or ProgressTimeout, or if
// the client is closed. Its contexts are then canceled, with the reason as their cause. The lock
// stays held until Unlock or its expiry, which gives the holder time to stop, unless
// the store lost the lock or an operator freed it.
//
// A lease that the program drops stays renewed, as a [sync.Mutex] stays locked. A program that
// locks for its whole life therefore need not keep the lease.
//
// The nil lease that a failed call returns holds nothing. Its contexts are canceled, its
// errors match [ErrNotHeld], and its other methods return zero values.
type Lease struct {
	client  *Client
	handle  *engine.Handle
	cleanup runtime.Cleanup
	values  context.Context              // the context given to Lock, whose cancellation does not apply
	ctx     atomic.Pointer[leaseContext] // created on first use

	released chan<- error // gets the result of a leader's first Unlock; nil for other leases

	inseparable bool // it belongs to a Multi, an Election or a Once, and cannot be detached
	adoptionMark
}

// adoptionMark keeps the name of the embedded field unexported.
type adoptionMark = adoption.Mark

// newLease wraps h. The lease's context has the values of ctx.
func (c *Client) newLease(ctx context.Context, h *engine.Handle) *Lease {
	l := &Lease{client: c, handle: h, values: ctx}
	if c.observed() {
		l.cleanup = runtime.AddCleanup(l, (*engine.Handle).MarkLeaked, h)
	}
	return l
}

var errNeverAcquired = fmt.Errorf("%w: the lock was never acquired", ErrNotHeld)

// acquired reports whether l is neither nil nor the zero Lease.
func (l *Lease) acquired() bool { return l != nil && l.handle != nil }

// Name returns the lock's name.
func (l *Lease) Name() string {
	if !l.acquired() {
		return ""
	}
	return l.handle.Record().Name
}

// Kind returns the way in which the lease holds the lock: "mutex", "read", "write" or
// "permit".
func (l *Lease) Kind() string {
	if !l.acquired() {
		return ""
	}
	return l.handle.Kind().String()
}

// Token returns the fencing token. It is greater than the token of every acquisition of
// this lock that returned before this one started. Pass it with each read and write to
// the protected resource, which should reject smaller tokens. Readers of an [RWMutex] are
// compared only with writers; see package fence. The token includes Options.Epoch.
func (l *Lease) Token() int64 {
	if !l.acquired() {
		return 0
	}
	return epoch.Add(l.handle.Token(), l.client.opts.Epoch)
}

// Fingerprint identifies this acquisition without revealing its owner ID. It equals
// Holder.Fingerprint while the lease holds the lock. Leases that pass the lock among
// themselves share it; see MutexOptions.NoHandoff.
func (l *Lease) Fingerprint() string {
	if !l.acquired() {
		return ""
	}
	return ownerid.Fingerprint(l.handle.Record().Owner)
}

// Context returns a context that is canceled when the lease ends. It has the values of
// the context given to Lock, but not its cancellation. [context.Cause] matches
// [ErrLost], [ErrMaxHold], [ErrNoProgress], [ErrRevoked], [ErrClosed] or, after Unlock, [ErrNotHeld].
//
// Its Err method reads the clock, so it is correct even right after a pause of the
// process. Contexts derived from it may lag by a few milliseconds.
func (l *Lease) Context() context.Context {
	if !l.acquired() {
		return l.Bind(context.Background())
	}
	if l.ctx.Load() == nil {
		l.ctx.CompareAndSwap(nil, l.newContext(context.WithoutCancel(l.values)))
	}
	return l.ctx.Load()
}

// Bind returns a child of parent that is also canceled when the lease ends. Unlock
// frees its resources.
func (l *Lease) Bind(parent context.Context) context.Context {
	if !l.acquired() {
		ctx, cancel := context.WithCancelCause(parent)
		cancel(errNeverAcquired)
		return ctx
	}
	if c, ok := parent.(*leaseContext); ok && c.lease == l {
		return c // through a child, the engine would keep a dropped lease from being reported
	}
	return l.newContext(parent)
}

// Check returns nil while the lease is held, and otherwise the reason that it ended. It
// reads the clock and sends no request. Call it just before a side effect that the token
// cannot protect.
func (l *Lease) Check() error {
	if !l.acquired() {
		return wrap("check", "", errNeverAcquired)
	}
	return wrap("check", l.Name(), l.handle.Err())
}

// Deadline returns when the lease ends unless it is renewed. Each confirmed renewal
// moves it forward, but not beyond MaxHold or ProgressTimeout.
func (l *Lease) Deadline() time.Time {
	if !l.acquired() {
		return time.Time{}
	}
	return l.handle.Deadline()
}

// Margin returns how long the holder has to stop after [Lease.Deadline], before the store
// may grant the lock to another owner. It is MutexOptions.Margin or its default.
func (l *Lease) Margin() time.Duration {
	if !l.acquired() {
		return 0
	}
	return l.handle.StopTime()
}

// SessionTimeout returns the timeout of the session that the lock ends with, or 0 if the
// store has no sessions. A ZooKeeper server may choose another timeout than was requested.
func (l *Lease) SessionTimeout() time.Duration {
	if !l.acquired() {
		return 0
	}
	return l.handle.SessionTimeout()
}

// Extend makes the lease last at least d from now, but not beyond MaxHold or ProgressTimeout.
// It never shortens the lease. After any error except [ErrInvalid], the store may still have
// applied the extension; [Lease.Deadline] reports what is confirmed.
//
// ZooKeeper can promise only about half of the session timeout. A longer extension returns
// [ErrRefused], and the lease continues.
func (l *Lease) Extend(ctx context.Context, d time.Duration) error {
	if !l.acquired() {
		return wrap("extend", "", errNeverAcquired)
	}
	return wrapContext(ctx, "extend", l.Name(), l.handle.Extend(ctx, d))
}

// Unlock ends the lease and releases the lock, unless another reentrant lease still
// holds it. It works even if the caller's context is done, and returns within three
// seconds or by the lease's deadline, whichever is first. The errors are:
//
//   - [ErrLost] if the work may have run while another owner held the lock;
//   - [ErrNotHeld] if the lease is nil or already unlocked;
//   - [ErrUnavailable] or [ErrRefused] if the store did not confirm the release. The
//     client retries in the background, and the caller may call Unlock again;
//   - [ErrUnknown] if such a repeated call finds the lock gone, and the store does not rule
//     out a later owner, who may have had it during the work. ZooKeeper and etcd show
//     only one that still holds it.
func (l *Lease) Unlock() error {
	if !l.acquired() {
		return wrap("unlock", "", errNeverAcquired)
	}
	return wrap("unlock", l.Name(), l.unlock())
}

func (l *Lease) unlock() error {
	err := l.handle.Unlock()
	l.cleanup.Stop()
	select {
	case l.released <- err:
		l.handle.YieldIfStalled()
	default:
	}
	return err
}
