package scenario

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Owner returns the owner ID of the current hold on name.
func (e *Env) Owner(name string) string {
	e.Helper()
	return e.Hold(name, 0).Owner
}

// Holding returns the current hold on name, or nil.
func (e *Env) Holding(name string) *driver.Holding {
	e.Helper()
	hs, err := e.Direct().Inspect(context.Background(), name)
	if err != nil {
		e.Fatalf("inspect %q: %v", name, err)
	}
	if len(hs) == 0 {
		return nil
	}
	return &hs[0]
}

// Held reports whether name has a hold.
func (e *Env) Held(name string) bool { return e.Holding(name) != nil }

// Hold returns name's hold as its owner would send it.
func (e *Env) Hold(name string, ttl time.Duration) driver.Hold {
	e.Helper()
	h := e.Holding(name)
	if h == nil {
		e.Fatalf("%q is not held", name)
	}
	return driver.Hold{Name: name, Kind: h.Kind, Owner: h.Owner, Token: h.Token, TTL: ttl}
}

// Snapshot holds the properties of a hold that only its owner may change.
type Snapshot struct {
	Owner                string
	token                int64
	MinExpiry, MaxExpiry time.Time // bounds on the expiry time
}

// Snapshot describes the current hold on name.
func (e *Env) Snapshot(name string) Snapshot {
	e.Helper()
	before := time.Now()
	h := e.Holding(name)
	if h == nil {
		return Snapshot{}
	}
	if h.Session {
		return Snapshot{Owner: h.Owner, token: h.Token}
	}
	return Snapshot{h.Owner, h.Token, before.Add(h.Left), time.Now().Add(h.Left)}
}

// WantUnchanged stops the test if the hold on name differs from before.
func (e *Env) WantUnchanged(name string, before Snapshot) {
	e.Helper()
	now := e.Snapshot(name)
	if now.Owner != before.Owner || now.token != before.token {
		e.Fatalf("hold on %q changed from %+v to %+v", name, before, now)
	}
	tolerance := max(2*time.Millisecond, e.Unit())
	if now.MinExpiry.After(before.MaxExpiry.Add(tolerance)) || now.MaxExpiry.Before(before.MinExpiry.Add(-tolerance)) {
		e.Fatalf("expiry of %q moved by %v", name, now.MinExpiry.Sub(before.MinExpiry))
	}
}

// ExpiresWithin reports whether name is free or its hold expires within ttl or with its session.
func (e *Env) ExpiresWithin(name string, ttl time.Duration) bool {
	h := e.Holding(name)
	return h == nil || h.Session || h.Left > 0 && h.Left <= ttl
}

// Lasts reports whether the hold on name has at least d left, or lasts as long as its session.
func (e *Env) Lasts(name string, d time.Duration) bool {
	h := e.Holding(name)
	return h != nil && (h.Session || h.Left >= d)
}

// AllFree reports whether no lock is held.
func (e *Env) AllFree() bool { return !e.Held("") }

// Waiters returns the number of waiters that the store lists for name, which must be held.
func (e *Env) Waiters(name string) int {
	e.Helper()
	n, nodes := e.Holding(name).Waiters, []driver.Store{e.Direct()}
	for _, server := range e.Nodes { // a quorum itself reports -1
		nodes = append(nodes, server.Store())
	}
	for _, node := range nodes {
		tickets, err := node.Tickets(context.Background(), name)
		if !errors.Is(err, driver.ErrRefused) { // as from a quorum
			servertest.Check(e, err)
		}
		n = max(n, len(tickets))
	}
	if e.Subscribers != nil {
		n = max(n, e.Subscribers(name))
	}
	return max(n, 0)
}

// WaitNoWaiters waits until name has no waiters.
func (e *Env) WaitNoWaiters(name string) {
	e.Helper()
	e.Eventually(max(e.Sec(1), e.Bounds.Linger), "no waiters remain", func() bool { return e.Waiters(name) == 0 })
}

// WaitOneWaiter waits until another process waits for the mutex name.
func (e *Env) WaitOneWaiter(name string) {
	e.Helper()
	if e.Store.Has(stores.Polling | stores.Quorum) { // They list no such waiter.
		e.Sleep(e.Sec(5))
		return
	}
	e.Eventually(e.Sec(10), "the process waits", func() bool { return e.Waiters(name) == 1 })
}

// Remove deletes the hold on name without notifying its holder.
func (e *Env) Remove(name string) {
	e.Helper()
	h := e.Hold(name, 0)
	if e.Delete != nil {
		e.Delete(e, e.Holding(name).Key)
		return
	}
	r, err := e.Direct().Release(context.Background(), h)
	if err != nil || !r.Freed {
		e.Fatalf("remove %q: %+v, %v", name, r, err)
	}
}
