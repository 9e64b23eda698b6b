package holdfast

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/enclosing"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// checkNesting decides about a call whose own caller may hold the lock. For example, a function
// under Do calls a helper that locks the same name. Without this step, the helper would wait for a
// holder that waits for the helper.
//
// It returns a lease that shares the caller's hold, or an error. If it returns neither, the call
// acquires the lock like any other.
func (m *Mutex) checkNesting(ctx context.Context) (*Lease, error) {
	if m.kind == driver.Permit {
		return nil, m.checkOwnPermits(ctx)
	}
	if outer := m.outerLease(ctx); outer != nil {
		shared, err := m.reenter(ctx, outer)
		if err == nil || outer.handle.Err() == nil {
			return shared, err
		}
		// The outer lease has just ended, so this is an ordinary acquisition.
	}
	return nil, m.checkEnclosingRuns(ctx)
}

// checkOwnPermits returns an error if the permits that ctx holds leave too few for the call.
// Background work may wait for them, because their holder does not wait for that work.
func (m *Mutex) checkOwnPermits(ctx context.Context) error {
	if outer := m.client.leaseFrom(ctx, m.name); outer == nil || outlasts(ctx, outer) || namesWithoutCancel(ctx) {
		return nil
	}
	own := &permitsKey{client: m.client, name: m.name}
	ctx.Value(own)
	held := 0
	for _, l := range own.leases {
		if l.handle.Config().Capacity == m.limit { // otherwise the store reports the mismatch
			held += l.Permits()
		}
	}
	if held+m.permits <= m.limit {
		return nil
	}
	return selfDeadlock(own.leases[0], fmt.Sprintf("this context already holds %d of %d permits, which leaves too few for %d more; "+
		"ask for all of them in one call, raise the limit", held, m.limit, m.permits))
}

// outerLease returns the lease in ctx that a call must share or fail on, or nil.
func (m *Mutex) outerLease(ctx context.Context) *Lease {
	// A semaphore's lease is ignored, so the request reaches the store, which returns a KindError.
	if outer := m.client.leaseFrom(ctx, m.name); outer != nil && outer.Permits() == 0 {
		return outer
	}
	return nil
}

// reenter returns another lease on the hold of outer, if the options allow it.
func (m *Mutex) reenter(ctx context.Context, outer *Lease) (*Lease, error) {
	if err := m.checkReentry(ctx, outer); err != nil {
		return nil, err
	}
	h, err := outer.handle.Reenter(m.kind)
	if err != nil {
		return nil, err
	}
	return m.client.newLease(ctx, h), nil
}

// checkReentry returns an error unless a call with ctx may share the hold of outer.
func (m *Mutex) checkReentry(ctx context.Context, outer *Lease) error {
	switch {
	case m.kind == driver.Read:
		// A reader needs no option. It excludes no other reader, and a request of its own
		// could queue behind a writer that waits for outer.
	case outer.handle.Kind() == driver.Read:
		return selfDeadlock(outer, "this context holds it for reading, and a read lock cannot be upgraded; unlock it first")
	case m.neverReentrant:
		return selfDeadlock(outer, "this context already holds it; unlock it first, use another name")
	case !m.opts.Reentrant:
		return selfDeadlock(outer, "this context already holds it; set Reentrant to lock it again from the same work")
	default:
		if err := m.opts.checkSameAs(outer.handle.Config()); err != nil {
			return err
		}
	}
	// A holder may start a goroutine with context.WithoutCancel, and go on working. If that goroutine
	// shared the hold, both would write at once. It cannot wait either, because the holder may
	// instead be waiting for it, as for a clean-up.
	if outer.handle.Kind() != driver.Read && outlasts(ctx, outer) {
		return selfDeadlock(outer, "this context holds it through context.WithoutCancel, so the call may run beside the holder; "+
			"pass Lease.Context if the holder waits for the call")
	}
	return nil
}

// checkSameAs rejects an option of a nested call that differs from the outer hold's.
func (o MutexOptions) checkSameAs(outer engine.HoldConfig) error {
	differs := func(name string, inner, outer any) error {
		return lockerr.Invalid("%s %v differs from the outer lock's %v; omit it in the nested call", name, inner, outer)
	}
	switch {
	case o.TTL != 0 && max(o.TTL, o.AtLeast) != outer.TTL:
		return differs("TTL", o.TTL, outer.TTL)
	case o.NoRenew && !outer.NoRenew:
		return differs("NoRenew", o.NoRenew, outer.NoRenew)
	case o.MaxHold != 0 && o.MaxHold != outer.MaxHold:
		return differs("MaxHold", o.MaxHold, outer.MaxHold)
	case o.AtLeast != 0 && o.AtLeast != outer.MinHold:
		return differs("AtLeast", o.AtLeast, outer.MinHold)
	case o.Margin != 0 && o.Margin != outer.StopTime:
		return differs("Margin", o.Margin, outer.StopTime)
	}
	return nil
}

// selfDeadlock returns the error of a call that would wait for a lease of its own context.
func selfDeadlock(outer *Lease, reason string) error {
	held := wrap("", outer.Name(), outer.handle.HeldError(ErrDeadlock)).(*HeldError)
	held.reason = reason + ", " + backgroundRemedy
	return held
}

// checkEnclosingRuns returns an error if a call would wait for a "holdfast run" that waits for the
// caller, as in "holdfast run backup -- ./program" if the program locks "backup". In any doubt, the
// call goes on.
func (m *Mutex) checkEnclosingRuns(ctx context.Context) error {
	for _, outer := range m.client.enclosing {
		bothRead := m.kind == driver.Read && outer.Shared
		if outer.Name != m.name || bothRead || outer.Absent.Load() {
			continue
		}
		if h, ok := m.client.findEnclosing(ctx, outer); ok && m.client.isAwaitedBy(ctx, h) {
			return &HeldError{
				Name: m.name, Kind: h.Kind, Owner: h.Owner, Until: h.Until, cause: ErrDeadlock,
				reason: "held by the holdfast run that started this program, and a program cannot share a run's lock; " +
					"lock the name in only one of the two",
			}
		}
	}
	return nil
}

// findEnclosing returns the hold of an enclosing run, unless that is about to end.
func (c *Client) findEnclosing(ctx context.Context, outer *enclosing.Lock) (Holder, bool) {
	holds, err := c.inspect(ctx, outer.Name)
	i := slices.IndexFunc(holds, outer.Describes)
	if i < 0 {
		if err == nil || errors.Is(err, ErrRefused) {
			outer.Absent.Store(true)
		}
		return Holder{}, false
	}
	h := newHolder(holds[i])
	return h, !h.Revoked && !h.Resting && !h.Unsure
}

// isAwaitedBy reports whether a run keeps its lock until the process that calls has exited.
func (c *Client) isAwaitedBy(ctx context.Context, run Holder) bool {
	host, pid := c.hostAndPID()
	if c.agent.Serves() {
		pid = enclosing.Caller(ctx)
	}
	return run.Host == host && enclosing.Awaits(run.PID, pid)
}
