package holdfast

import (
	"context"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/deadlock"
)

// leaseContext is a context that is canceled when its lease ends. It wraps a standard
// context, so that children attach to it without a goroutine. Err and Value check the
// clock first, because the timer that cancels it is late after a pause of the process.
type leaseContext struct {
	context.Context
	cancel context.CancelCauseFunc
	lease  *Lease
}

func (l *Lease) newContext(parent context.Context) *leaseContext {
	ctx, cancel := context.WithCancelCause(parent)
	l.handle.CancelAtEnd(ctx, cancel)
	return &leaseContext{Context: ctx, cancel: cancel, lease: l}
}

func (c *leaseContext) Err() error {
	c.checkHeld()
	return c.Context.Err()
}

// checkHeld reports whether the lease is held, and cancels c if it is not.
func (c *leaseContext) checkHeld() bool {
	cause := c.lease.handle.Err()
	if cause != nil && c.Context.Err() == nil {
		c.cancel(cause)
	}
	return cause == nil
}

// leaseKey is the context key of a held lease. A nil client matches any client.
type leaseKey struct {
	client    *Client
	name      string
	exclusive bool // skip readers
}

func (k leaseKey) matches(l *Lease) bool {
	return k.name == l.Name() && (k.client == nil || k.client == l.client) && (!k.exclusive || l.handle.Kind() != driver.Read)
}

// permitsKey is a context key that collects a client's held leases on one semaphore.
type permitsKey struct {
	leaseKey
	leases []*Lease
}

func (c *leaseContext) Value(key any) any {
	held := c.checkHeld() // for every key, because context.Cause calls Value
	if k, ok := key.(leaseKey); ok && held && k.matches(c.lease) {
		return c.lease
	}
	if k, ok := key.(*permitsKey); ok && held && k.matches(c.lease) && !slices.Contains(k.leases, c.lease) {
		k.leases = append(k.leases, c.lease)
	}
	if collector, ok := key.(*deadlock.Collector); ok {
		collector.Add(c.lease.client.id, c.lease.handle)
	}
	return c.Context.Value(key)
}

// FromContext returns the lease on the named lock that ctx carries, if it is still held.
// Contexts from [Mutex.Do], [Lease.Bind] and [Lease.Context] carry their lease, as do
// their children.
func FromContext(ctx context.Context, name string) (*Lease, bool) {
	l, ok := ctx.Value(leaseKey{name: name}).(*Lease)
	return l, ok
}

// leaseFrom is like FromContext, but finds only the leases of c. It prefers one that is not
// a reader, because a reader may be nested in a writer.
func (c *Client) leaseFrom(ctx context.Context, name string) *Lease {
	l, _ := ctx.Value(leaseKey{client: c, name: name}).(*Lease)
	if l == nil {
		return nil
	}
	if writer, ok := ctx.Value(leaseKey{client: c, name: name, exclusive: true}).(*Lease); ok {
		return writer
	}
	return l
}
