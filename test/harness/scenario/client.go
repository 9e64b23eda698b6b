package scenario

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/faulty"
)

// A Client is a [holdfast.Client] with its own faulty network and a log of its observer events.
type Client struct {
	*holdfast.Client
	env    *Env
	Net    *drivertest.Faulty
	Links  Links // nil unless it is a LinkedClient
	Events *EventLog

	mu     sync.Mutex // guards leases
	leases []*holdfast.Lease
}

// ColdClient returns a client that has not contacted the store yet.
func (e *Env) ColdClient() *Client {
	e.Helper()
	return e.ClientFor(e.NewStore(), &holdfast.Options{})
}

// ClientFor returns a client of s that has not contacted s yet.
func (e *Env) ClientFor(s driver.Store, o *holdfast.Options) *Client {
	e.Helper()
	s, net := faulty.Wrap(s)
	c := &Client{env: e, Net: net, Events: &EventLog{}}
	o.Observer = c.Events.observe
	var err error
	if c.Client, err = holdfast.New(s, o); err != nil {
		e.Fatal(err)
	}
	e.Cleanup(c.cleanup)
	return c
}

// Client returns a client that has already contacted the store.
func (e *Env) Client() *Client {
	e.Helper()
	return e.ColdClient().WarmUp()
}

// WarmUp connects the client by acquiring and releasing a lock.
func (c *Client) WarmUp() *Client {
	c.env.Helper()
	c.Cycle("warm-up "+c.ID(), 1)
	c.Net.Forget()
	c.Events.Reset()
	return c
}

// cleanup releases all tracked leases and closes the client, so that later tests
// find no leftover holds.
func (c *Client) cleanup() {
	c.Net.Plan(nil)
	c.Net.Thaw()
	c.Heal()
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

// Track arranges for l, which may be nil, to be released when the test ends.
func (c *Client) Track(l *holdfast.Lease) *holdfast.Lease {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l != nil {
		c.leases = append(c.leases, l)
	}
	return l
}

// Lock acquires name within a minute or fails the test.
func (c *Client) Lock(name string, o *holdfast.MutexOptions) *holdfast.Lease {
	c.env.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), c.env.Sec(60)+c.env.Slack)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	if err != nil {
		c.env.Fatalf("lock %q: %v", name, err)
	}
	return c.Track(l)
}

// WantErrHeld fails the test unless TryLock on name returns ErrHeld.
func (c *Client) WantErrHeld(name string) {
	c.env.Helper()
	l, err := c.Mutex(name, nil).TryLock(context.Background())
	c.env.WantErr(err, holdfast.ErrHeld)
	c.Track(l)
}

// Unlock releases l or fails the test.
func (e *Env) Unlock(l *holdfast.Lease) {
	e.Helper()
	if err := l.Unlock(); err != nil {
		e.Fatalf("unlock %q: %v", l.Name(), err)
	}
}

// TTL returns options with a TTL of n seconds.
func (e *Env) TTL(n float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.Sec(n)}
}

// NoRenew is like TTL but disables renewal.
func (e *Env) NoRenew(n float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.Sec(n), NoRenew: true}
}

// TTLWait returns options with a TTL and a wait, in seconds, for an acquire that
// should succeed. It adds slack to the wait.
func (e *Env) TTLWait(ttl, wait float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.Sec(ttl), Wait: e.Sec(wait) + e.Slack}
}

// TTLTimeout is like TTLWait for an acquire that should time out. It adds no slack.
func (e *Env) TTLTimeout(ttl, wait float64) *holdfast.MutexOptions {
	return &holdfast.MutexOptions{TTL: e.Sec(ttl), Wait: e.Sec(wait)}
}

// PendingLock is a Lock call running in the background.
type PendingLock struct {
	env        *Env
	Done       chan struct{} // closed once the fields below are set
	lease      *holdfast.Lease
	err        error
	ReturnedAt time.Time
}

// StartLock calls Lock in the background.
func (c *Client) StartLock(ctx context.Context, name string, o *holdfast.MutexOptions) *PendingLock {
	p := &PendingLock{env: c.env, Done: make(chan struct{})}
	go func() {
		defer close(p.Done)
		p.lease, p.err = c.Mutex(name, o).Lock(ctx)
		p.ReturnedAt = time.Now()
		c.Track(p.lease)
	}()
	return p
}

// StartWaiter is like StartLock but blocks until the call is waiting in the store.
func (c *Client) StartWaiter(ctx context.Context, name string, o *holdfast.MutexOptions) *PendingLock {
	c.env.Helper()
	waits := len(c.Net.Calls(drivertest.Wait))
	p := c.StartLock(ctx, name, o)
	c.env.Eventually(c.env.Sec(1), "the call waits in the store", func() bool {
		return len(c.Net.Calls(drivertest.Wait)) > waits
	})
	return p
}

// Result waits at most d for the call to return.
func (p *PendingLock) Result(d time.Duration) (*holdfast.Lease, error) {
	p.env.Helper()
	select {
	case <-p.Done:
	case <-time.After(d + p.env.Slack):
		p.env.Fatalf("Lock did not return within %v", d)
	}
	return p.lease, p.err
}

// Acquired is like Result but fails the test if Lock returns an error.
func (p *PendingLock) Acquired(d time.Duration) *holdfast.Lease {
	p.env.Helper()
	l, err := p.Result(d)
	if err != nil {
		p.env.Fatalf("lock: %v", err)
	}
	return l
}

// WaitEnded waits at most d for l to end and returns the time and the cause.
func (e *Env) WaitEnded(l *holdfast.Lease, d time.Duration) (time.Time, error) {
	e.Helper()
	select {
	case <-l.Context().Done():
	case <-time.After(d + e.Slack):
		e.Fatalf("lease on %q did not end within %v", l.Name(), d)
	}
	return time.Now(), context.Cause(l.Context())
}

// EventLog records observer events.
type EventLog struct {
	mu     sync.Mutex // guards events
	events []holdfast.Event
}

func (h *EventLog) observe(_ context.Context, e holdfast.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, e)
}

// Reset forgets all events.
func (h *EventLog) Reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = nil
}

// Count returns the number of recorded events of the given kind.
func (h *EventLog) Count(kind holdfast.EventKind) int {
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

// Cycle acquires and releases n distinct locks.
func (c *Client) Cycle(prefix string, n int) {
	c.env.Helper()
	for i := range n {
		err := c.Do(context.Background(), fmt.Sprint(prefix, i), func(context.Context, *holdfast.Lease) error { return nil })
		if err != nil {
			c.env.Fatal(err)
		}
	}
}
