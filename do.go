package holdfast

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Do acquires the lock as [Mutex.Lock] does, runs fn and releases the lock. The context
// limits both the wait and the work: fn gets a child of ctx that is also canceled when
// the lease ends. Everything that needs the lock, including a commit, belongs in fn.
//
// Do returns fn's error. If the lease ended before fn returned, Do returns the reason
// ([ErrLost], [ErrMaxHold], [ErrNoProgress], [ErrRevoked] or [ErrClosed]) joined with fn's error, but
// without the context.Canceled that this caused. It does not call fn if the lease has
// ended already. An unconfirmed release is reported only to the observer, because an error
// might make the caller repeat finished work.
//
// Do waits for the release even if ctx is done, because only the release can find a late loss.
// If the store stalls, Do therefore returns up to three seconds after fn. A call whose ctx ends
// before the store replies may return only the context's error, so let fn record that it has run.
//
// Whatever the reason for the end of a lease, the error also matches ErrLost if fn ran past
// the time for which the store had confirmed the lock, or if the release finds the lock gone.
func (m *Mutex) Do(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	l, err := m.Lock(ctx)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

// TryDo is like [Mutex.Do], but does not wait. If the lock is held, it returns a
// [*HeldError] without running fn.
func (m *Mutex) TryDo(ctx context.Context, fn func(ctx context.Context, lease *Lease) error) error {
	l, err := m.TryLock(ctx)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

// Do runs fn under the named lock with the default options. See [Mutex.Do].
func (c *Client) Do(ctx context.Context, name string, fn func(ctx context.Context, lease *Lease) error) error {
	return c.Mutex(name, nil).Do(ctx, fn)
}

// TryDo is like [Client.Do], but does not wait. See [Mutex.TryDo].
func (c *Client) TryDo(ctx context.Context, name string, fn func(ctx context.Context, lease *Lease) error) error {
	return c.Mutex(name, nil).TryDo(ctx, fn)
}

func (l *Lease) do(ctx context.Context, fn func(context.Context, *Lease) error) error {
	return runLocked(ctx, l, func(ctx context.Context) error { return fn(ctx, l) })
}

// A holding is a Lease or a MultiLease.
type holding interface {
	Bind(parent context.Context) context.Context
	Check() error

	// finish unlocks. It also returns the lock that had ended before, and why, unless the
	// caller had unlocked it.
	finish() (name string, cause, unlockErr error)
}

func (l *Lease) finish() (name string, cause, unlockErr error) {
	if cause = l.handle.Err(); errors.Is(cause, ErrNotHeld) {
		cause = nil
	}
	return l.Name(), cause, l.unlock()
}

// runLocked runs fn unless l has ended, unlocks l and returns the result of Do.
func runLocked(ctx context.Context, l holding, fn func(context.Context) error) error {
	if l.Check() != nil {
		name, cause, _ := l.finish() // a failed release continues in the background
		return wrap("hold", name, fmt.Errorf("the lease ended before the function was called: %w", cause))
	}
	returned := false
	defer func() {
		if !returned { // fn panicked or called runtime.Goexit
			l.finish()
		}
	}()
	err := fn(l.Bind(ctx))
	returned = true
	name, cause, unlockErr := l.finish()
	var loss error
	if errors.Is(unlockErr, ErrLost) && !errors.Is(cause, ErrLost) {
		loss = unlockErr
	}
	if cause == nil {
		cause, loss = loss, nil
	}
	if cause == nil {
		return err
	}
	if ctx.Err() == nil {
		err = withoutCanceled(err)
	}
	if errors.Is(err, cause) {
		cause, err = err, nil
	}
	return lockerr.Join(wrap("hold", name, lockerr.Join(cause, loss)), err)
}

// withoutCanceled removes context.Canceled from err and keeps the errors joined to it.
func withoutCanceled(err error) error {
	if !errors.Is(err, context.Canceled) {
		return err
	}
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return withoutCanceled(errors.Unwrap(err))
	}
	var kept []error
	for _, e := range joined.Unwrap() {
		kept = append(kept, withoutCanceled(e))
	}
	return lockerr.Join(kept...)
}
