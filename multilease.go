package holdfast

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A MultiLease is the right to work under all names of a [Multi]. It has a [Lease] for each
// name, and ends as soon as any of those does. The other locks then stay held until Unlock.
// It is safe for concurrent use. Like a nil Lease, a nil MultiLease holds nothing.
type MultiLease struct {
	leases []*Lease                     // sorted by name
	values context.Context              // as in Lease
	ctx    atomic.Pointer[multiContext] // created on first use
}

// Leases returns the lease on each name, sorted by name.
func (l *MultiLease) Leases() []*Lease { return slices.Clone(l.all()) }

func (l *MultiLease) all() []*Lease {
	if l == nil {
		return nil
	}
	return l.leases
}

// Lease returns the lease on one name, which has that name's fencing token. It returns nil
// for any other name. Unlocking it ends the MultiLease.
func (l *MultiLease) Lease(name string) *Lease {
	i, found := slices.BinarySearchFunc(l.all(), name, func(l *Lease, name string) int { return strings.Compare(l.Name(), name) })
	if !found {
		return nil
	}
	return l.leases[i]
}

// firstEnded returns the first name whose lease has ended, and why.
func (l *MultiLease) firstEnded() (name string, cause error) {
	for _, lease := range l.all() {
		if cause := lease.handle.Err(); cause != nil {
			return lease.Name(), cause
		}
	}
	return "", nil
}

// Check returns nil while all names are held. Otherwise its error names one that is not.
// See [Lease.Check].
func (l *MultiLease) Check() error {
	if len(l.all()) == 0 {
		return wrap("check", "", errNeverAcquired)
	}
	name, cause := l.firstEnded()
	return wrap("check", name, cause)
}

// Deadline returns the earliest deadline of the leases. See [Lease.Deadline].
func (l *MultiLease) Deadline() (earliest time.Time) {
	for i, lease := range l.all() {
		if d := lease.Deadline(); i == 0 || d.Before(earliest) {
			earliest = d
		}
	}
	return earliest
}

// Context returns a context that is canceled when any of the leases ends, and that carries
// all of them. See [Lease.Context].
func (l *MultiLease) Context() context.Context {
	if len(l.all()) == 0 {
		return l.Bind(context.Background())
	}
	if l.ctx.Load() == nil {
		l.ctx.CompareAndSwap(nil, l.newContext(context.WithoutCancel(l.values)))
	}
	return l.ctx.Load()
}

// Bind returns a child of parent that is also canceled when any of the leases ends. Unlock
// frees its resources.
func (l *MultiLease) Bind(parent context.Context) context.Context {
	if len(l.all()) == 0 {
		return (*Lease)(nil).Bind(parent)
	}
	if c, ok := parent.(*multiContext); ok && c.lease == l {
		return c // through a child, the engine would keep a dropped lease from being reported
	}
	return l.newContext(parent)
}

// Unlock releases all names at the same time. The errors are those of [Lease.Unlock]. If
// several names fail, the error has the first loss and the first other failure. It is
// [ErrNotHeld] only if every name was already unlocked.
func (l *MultiLease) Unlock() error {
	if len(l.all()) == 0 {
		return wrap("unlock", "", errNeverAcquired)
	}
	errs := make([]error, len(l.leases))
	var wg sync.WaitGroup
	for i, lease := range l.leases[1:] {
		wg.Go(func() { errs[i+1] = lease.Unlock() })
	}
	errs[0] = l.leases[0].Unlock()
	wg.Wait()

	var loss, failure error
	held := false
	for _, err := range slices.Backward(errs) {
		switch {
		case errors.Is(err, ErrNotHeld):
			continue
		case errors.Is(err, ErrLost):
			loss = err
		case err != nil:
			failure = err
		}
		held = true
	}
	if !held {
		return errs[0]
	}
	return lockerr.Join(loss, failure)
}

// rollBack releases the names of a call that has failed. The observer gets any errors.
func (l *MultiLease) rollBack(wait bool) {
	switch {
	case len(l.leases) == 0:
	case wait:
		l.Unlock()
	default:
		l.leases[0].client.engine.Go(func() { l.Unlock() })
	}
}

func (l *MultiLease) do(ctx context.Context, fn func(context.Context, *MultiLease) error) error {
	return runLocked(ctx, l, func(ctx context.Context) error { return fn(ctx, l) })
}

// finish implements holding.
func (l *MultiLease) finish() (name string, cause, unlockErr error) {
	for _, lease := range l.leases {
		if err := lease.handle.Err(); cause == nil && err != nil && !errors.Is(err, ErrNotHeld) {
			name, cause = lease.Name(), err
		}
	}
	return name, cause, l.Unlock()
}

// multiContext is like leaseContext for a MultiLease.
type multiContext struct {
	context.Context
	cancel context.CancelCauseFunc
	lease  *MultiLease
}

func (l *MultiLease) newContext(parent context.Context) *multiContext {
	ctx, cancel := context.WithCancelCause(parent)
	for _, lease := range l.leases {
		name := lease.Name() // the engine keeps the function, which must not refer to the lease
		lease.handle.CancelAtEnd(ctx, func(cause error) { cancel(wrap("hold", name, cause)) })
	}
	return &multiContext{Context: ctx, cancel: cancel, lease: l}
}

func (c *multiContext) Err() error {
	c.checkHeld()
	return c.Context.Err()
}

func (c *multiContext) checkHeld() {
	if c.Context.Err() != nil {
		return
	}
	if name, cause := c.lease.firstEnded(); cause != nil {
		c.cancel(wrap("hold", name, cause))
	}
}

func (c *multiContext) Value(key any) any {
	switch k := key.(type) {
	case leaseKey:
		if lease := c.lease.Lease(k.name); lease.Check() == nil && k.matches(lease) {
			return lease
		}
	case *deadlock.Collector:
		for _, lease := range c.lease.leases {
			k.Add(lease.client.id, lease.handle)
		}
	default:
		c.checkHeld() // context.Cause calls Value
	}
	return c.Context.Value(key)
}
