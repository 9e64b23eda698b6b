//go:build unix

package cases_test

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// client is a Client with its own faulty network and a log of its observer events.
type client struct {
	*holdfast.Client
	env    *env
	net    *drivertest.Faulty
	link   *redistest.Link // TCP proxy to Redis, or nil
	events *eventLog

	mu     sync.Mutex // guards leases
	leases []*holdfast.Lease
}

// coldClient returns a client that has not contacted the store yet.
func (e *env) coldClient() *client {
	e.Helper()
	return e.clientFor(e.newStore(), &holdfast.Options{})
}

// labeledClient is coldClient with a label.
func (e *env) labeledClient(label string) *client {
	e.Helper()
	return e.clientFor(e.newStore(), &holdfast.Options{Label: label})
}

// clientFor returns a client of s that has not contacted s yet.
func (e *env) clientFor(s driver.Store, o *holdfast.Options) *client {
	e.Helper()
	c := &client{env: e, net: drivertest.NewFaulty(s), events: &eventLog{}}
	o.Observer = c.events.observe
	var err error
	if c.Client, err = holdfast.New(c.net, o); err != nil {
		e.Fatal(err)
	}
	e.Cleanup(c.cleanup)
	return c
}

// client returns a client that has already contacted the store.
func (e *env) client() *client {
	e.Helper()
	return e.coldClient().warmUp()
}

// warmUp connects the client by acquiring and releasing a lock.
func (c *client) warmUp() *client {
	c.env.Helper()
	c.cycle("warm-up "+c.ID(), 1)
	c.net.Forget()
	c.events.reset()
	return c
}

// cleanup releases all tracked leases and closes the client, so that later tests
// find no leftover holds.
func (c *client) cleanup() {
	c.net.Plan(nil)
	c.net.Thaw()
	c.net.Heal()
	c.mu.Lock()
	leases := c.leases
	c.mu.Unlock()
	for _, l := range leases {
		_ = l.Unlock()
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.Close(ctx)
}

// track arranges for l, which may be nil, to be released when the test ends.
func (c *client) track(l *holdfast.Lease) *holdfast.Lease {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l != nil {
		c.leases = append(c.leases, l)
	}
	return l
}

// lock acquires name within a minute or fails the test.
func (c *client) lock(name string, o *holdfast.MutexOptions) *holdfast.Lease {
	c.env.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), c.env.sec(60)+c.env.slack)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	if err != nil {
		c.env.Fatalf("lock %q: %v", name, err)
	}
	return c.track(l)
}

// wantErrHeld fails the test unless TryLock on name returns ErrHeld.
func (c *client) wantErrHeld(name string) {
	c.env.Helper()
	l, err := c.Mutex(name, nil).TryLock(context.Background())
	c.env.wantErr(err, holdfast.ErrHeld)
	c.track(l)
}

// unlock releases l or fails the test.
func (e *env) unlock(l *holdfast.Lease) {
	e.Helper()
	if err := l.Unlock(); err != nil {
		e.Fatalf("unlock %q: %v", l.Name(), err)
	}
}

// ttl returns options with a TTL of n seconds.
func (e *env) ttl(n float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.sec(n)}
}

// noRenew is like ttl but disables renewal.
func (e *env) noRenew(n float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.sec(n), NoRenew: true}
}

// ttlWait returns options with a TTL and a wait, in seconds, for an acquire that
// should succeed. It adds slack to the wait.
func (e *env) ttlWait(ttl, wait float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.sec(ttl), Wait: e.sec(wait) + e.slack}
}

// ttlTimeout is like ttlWait for an acquire that should time out. It adds no slack.
func (e *env) ttlTimeout(ttl, wait float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.sec(ttl), Wait: e.sec(wait)}
}

// pendingLock is a Lock call running in the background.
type pendingLock struct {
	env        *env
	done       chan struct{} // closed once the fields below are set
	lease      *holdfast.Lease
	err        error
	returnedAt time.Time
}

// startLock calls Lock in the background.
func (c *client) startLock(ctx context.Context, name string, o *holdfast.MutexOptions) *pendingLock {
	p := &pendingLock{env: c.env, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.lease, p.err = c.Mutex(name, o).Lock(ctx)
		p.returnedAt = time.Now()
		c.track(p.lease)
	}()
	return p
}

// startWaiter is like startLock but blocks until the call is waiting in the store.
func (c *client) startWaiter(ctx context.Context, name string, o *holdfast.MutexOptions) *pendingLock {
	c.env.Helper()
	waits := len(c.net.Calls(drivertest.Wait))
	p := c.startLock(ctx, name, o)
	c.env.eventually(c.env.sec(1), "the call waits in the store", func() bool {
		return len(c.net.Calls(drivertest.Wait)) > waits
	})
	return p
}

// result waits at most d for the call to return.
func (p *pendingLock) result(d time.Duration) (*holdfast.Lease, error) {
	p.env.Helper()
	select {
	case <-p.done:
	case <-time.After(d + p.env.slack):
		p.env.Fatalf("Lock did not return within %v", d)
	}
	return p.lease, p.err
}

// acquired is like result but fails the test if Lock returns an error.
func (p *pendingLock) acquired(d time.Duration) *holdfast.Lease {
	p.env.Helper()
	l, err := p.result(d)
	if err != nil {
		p.env.Fatalf("lock: %v", err)
	}
	return l
}

// waitEnded waits at most d for l to end and returns the time and the cause.
func (e *env) waitEnded(l *holdfast.Lease, d time.Duration) (time.Time, error) {
	e.Helper()
	select {
	case <-l.Context().Done():
	case <-time.After(d + e.slack):
		e.Fatalf("lease on %q did not end within %v", l.Name(), d)
	}
	return time.Now(), context.Cause(l.Context())
}

// owner returns the owner ID of the current hold on name.
func (e *env) owner(name string) string {
	e.Helper()
	return e.hold(name, 0).Owner
}

// eventLog records observer events.
type eventLog struct {
	mu     sync.Mutex // guards events
	events []holdfast.Event
}

func (h *eventLog) observe(_ context.Context, e holdfast.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, e)
}

func (h *eventLog) reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = nil
}

// count returns the number of recorded events of the given kind.
func (h *eventLog) count(kind holdfast.EventKind) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	n := 0
	for _, e := range h.events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}
