// Package holdfasttest helps test how application code handles lost locks, unavailable
// stores and slow networks.
//
// A [Lab] is an in-memory store with a simulated network for each client, and methods
// that inject faults. The code under test uses an ordinary *holdfast.Client:
//
//	lab := holdfasttest.New()
//	defer lab.Close()
//	worker, rival := lab.Client(nil), lab.Client(nil)
//
//	go importFeed(ctx, worker.Client) // the code under test
//	…
//	worker.Partition()                // renewals now fail
//	lease, err := rival.Mutex("feed", nil).Lock(ctx)
//	// importFeed must have stopped by now.
//
// In a testing/synctest bubble, timing is exact and a 30-second TTL elapses instantly.
// Create and close the Lab inside the bubble. Outside a bubble the Lab runs in real
// time, so use TTLs of a second or less.
//
// To test on a real store, set Dir in the options of sqlitestore to t.TempDir(). The Redis store
// and redisfence also work on github.com/alicebob/miniredis, where FastForward expires a lock.
package holdfasttest

import (
	"context"
	"sync"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// Lab is an in-memory lock store with fault injection. It is safe for concurrent use.
type Lab struct {
	server   *memstore.Server
	operator driver.Store // direct connection for Lose and Revoke

	mu      sync.Mutex // guards the following
	clients []*Client
	frozen  bool
}

// New returns a Lab with no clients and no faults.
func New() *Lab {
	server := memstore.NewServer()
	return &Lab{server: server, operator: server.Store()}
}

// Client returns a new client that behaves like a separate process. Its network faults
// do not affect other clients. A nil o selects the defaults. Client panics if o is
// invalid.
func (l *Lab) Client(o *holdfast.Options) *Client {
	net := drivertest.NewFaulty(l.server.Store())
	c, err := holdfast.New(newPinger(net, o), o)
	if err != nil {
		panic(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	x := &Client{Client: c, net: net}
	l.clients = append(l.clients, x)
	if l.frozen {
		net.Freeze()
	}
	return x
}

// Close closes all clients without waiting for their locks to be released.
func (l *Lab) Close() {
	l.mu.Lock()
	clients := l.clients
	l.clients = nil
	l.mu.Unlock()
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	for _, c := range clients {
		_ = c.Client.Close(canceled) // unreleased locks are not an error here
	}
	_ = l.operator.Close(canceled)
}

// Freeze pauses the store until Thaw. Requests that arrive in the meantime run after
// Thaw, except for acquisitions whose deadline has passed.
func (l *Lab) Freeze() {
	l.setFrozen(true, (*drivertest.Faulty).Freeze)
}

// Thaw resumes a frozen store.
func (l *Lab) Thaw() {
	l.setFrozen(false, (*drivertest.Faulty).Thaw)
}

func (l *Lab) setFrozen(frozen bool, set func(*drivertest.Faulty)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.frozen = frozen
	for _, c := range l.clients {
		set(c.net)
	}
}

// Lose deletes the holds on name, as if the store had restarted without its data. Other
// clients can acquire the lock immediately. Each holder's lease ends with ErrLost at
// its next renewal. A latch of that name counts as never set, and a Once forgets its last
// run. Lose reports whether there was anything to delete.
func (l *Lab) Lose(name string) bool {
	lost := l.server.ForgetValue(name)
	for _, h := range l.holdings(name) {
		r, err := l.operator.Release(context.Background(), driver.Hold{Name: h.Name, Kind: h.Kind, Owner: h.Owner})
		lost = lost || err == nil && r.Freed
	}
	return lost
}

// Revoke revokes the holds on name, as an operator would. Each lease ends immediately
// with ErrRevoked, unless its client is partitioned. The lock stays unavailable until
// it is released or expires. Revoke reports whether the lock was held.
func (l *Lab) Revoke(name string) bool {
	revoked := false
	for _, h := range l.holdings(name) {
		err := l.operator.Break(context.Background(), h.Name, h.Owner, h.Token, false)
		revoked = revoked || err == nil
	}
	return revoked
}

// holdings returns the unreleased holds of name.
func (l *Lab) holdings(name string) []driver.Holding {
	all, err := l.operator.Inspect(context.Background(), name)
	if err != nil {
		return nil // the Lab is closed
	}
	var hs []driver.Holding
	for _, h := range all {
		if !h.Resting {
			hs = append(hs, h)
		}
	}
	return hs
}
