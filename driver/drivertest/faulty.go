package drivertest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Faulty wraps a store in a simulated unreliable network. It records calls,
// forwards them to the wrapped store, and injects the faults set with
// [Faulty.Next], [Faulty.Plan], [Faulty.Partition] and [Faulty.Freeze]. It uses
// only package time for delays, so it works in a [testing/synctest] bubble.
//
// Faulty follows the driver contract as far as the faults allow. A request whose
// context is done before the reply arrives returns [driver.ErrUnknown]. The
// validity of a grant or renewal counts from the start of the call, or from
// earlier after a direct hand-off.
//
// Faulty is not a [driver.Watcher], so every wait is a call of Wait.
type Faulty struct {
	inner driver.Store

	lifetime context.Context // canceled by Close, which aborts messages in transit
	cancel   context.CancelFunc
	inFlight sync.WaitGroup // messages in transit; added to only under mu, before Close

	mu     sync.Mutex // guards the fields below
	closed bool
	state  *netState
	notify func(driver.Event)
	log    callLog
}

// NewFaulty returns a Faulty that wraps inner and initially injects no faults.
func NewFaulty(inner driver.Store) *Faulty {
	lifetime, cancel := context.WithCancel(context.Background())
	healthy := &netState{}
	healthy.ctx, healthy.cancel = context.WithCancel(lifetime)
	return &Faulty{
		inner: inner, lifetime: lifetime, cancel: cancel, state: healthy,
		log: callLog{next: map[Method][]Fault{}},
	}
}

// Partition drops all requests, replies, notifications and events until
// [Faulty.Heal] is called. Requests fail immediately with err. If err is nil,
// they block until their context is done.
func (f *Faulty) Partition(err error) {
	f.updateState(func(s *netState) { s.partitioned, s.partitionErr = true, err })
}

// Heal ends a partition. Dropped messages are not delivered. Every pending Wait
// returns, as it would after a reconnect.
func (f *Faulty) Heal() {
	f.updateState(func(s *netState) { s.partitioned, s.partitionErr = false, nil })
}

// Freeze simulates a paused server. Requests are queued and run after
// [Faulty.Thaw], even if their callers have given up.
func (f *Faulty) Freeze() { f.updateState(func(s *netState) { s.frozen = true }) }

// Thaw resumes a frozen store.
func (f *Faulty) Thaw() { f.updateState(func(s *netState) { s.frozen = false }) }

// Tell delivers e to the attached client as if the store had sent it. The event
// is dropped during a partition and after Close.
func (f *Faulty) Tell(e driver.Event) {
	f.mu.Lock()
	notify := f.notify
	if f.state.partitioned || f.closed {
		notify = nil
	}
	f.mu.Unlock()
	if notify != nil {
		notify(e)
	}
}

// Attach implements [driver.Host], even if the wrapped store does not.
func (f *Faulty) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	f.mu.Lock()
	f.notify = notify
	f.mu.Unlock()
	if h, ok := f.inner.(driver.Host); ok {
		h.Attach(info, f.Tell)
	}
}

// Leave implements [driver.Leaver]. It does nothing, because calls already
// return when their context is done.
func (f *Faulty) Leave(string) {}

// Profile returns the profile of the wrapped store.
func (f *Faulty) Profile() driver.Profile { return f.inner.Profile() }

// Try implements [driver.Store].
func (f *Faulty) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	c := Call{N: f.nextSeq(), Method: Try, Name: r.Name, Owner: r.Owner, Request: r}
	g, err := roundTrip(ctx, f, f.record(c), func(ctx context.Context) (driver.Grant, error) {
		return f.inner.Try(ctx, r)
	})
	if err == nil && !(r.Handoff && g.Validity.Sent.Before(sent)) {
		g.Validity.Sent = sent
	}
	return g, err
}

// Release implements [driver.Store].
func (f *Faulty) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	c := Call{N: f.nextSeq(), Method: Release, Name: h.Name, Owner: h.Owner, Hold: h}
	return roundTrip(ctx, f, f.record(c), func(ctx context.Context) (driver.Released, error) {
		return f.inner.Release(ctx, h)
	})
}

// Downgrade implements [driver.Downgrader].
func (f *Faulty) Downgrade(ctx context.Context, h driver.Hold) error {
	c := Call{N: f.nextSeq(), Method: Downgrade, Name: h.Name, Owner: h.Owner, Hold: h}
	_, err := roundTrip(ctx, f, f.record(c), func(ctx context.Context) (struct{}, error) {
		d, ok := f.inner.(driver.Downgrader)
		if !ok {
			return struct{}{}, fmt.Errorf("%w: %T does not implement driver.Downgrader", driver.ErrRefused, f.inner)
		}
		return struct{}{}, d.Downgrade(ctx, h)
	})
	return err
}

// Break implements [driver.Breaker].
func (f *Faulty) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	c := Call{N: f.nextSeq(), Method: Break, Name: name, Owner: owner}
	_, err := roundTrip(ctx, f, f.record(c), func(ctx context.Context) (struct{}, error) {
		b, ok := f.inner.(driver.Breaker)
		if !ok {
			return struct{}{}, fmt.Errorf("%w: %T does not implement driver.Breaker", driver.ErrRefused, f.inner)
		}
		return struct{}{}, b.Break(ctx, name, owner, token, now)
	})
	return err
}

// Inspect implements [driver.Inspector].
func (f *Faulty) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	c := Call{N: f.nextSeq(), Method: Inspect, Name: name}
	return roundTrip(ctx, f, f.record(c), func(ctx context.Context) ([]driver.Holding, error) {
		i, ok := f.inner.(driver.Inspector)
		if !ok {
			return nil, fmt.Errorf("%w: %T does not implement driver.Inspector", driver.ErrRefused, f.inner)
		}
		return i.Inspect(ctx, name)
	})
}

// Tickets implements [driver.QueueInspector].
func (f *Faulty) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	c := Call{N: f.nextSeq(), Method: Tickets, Name: name}
	return roundTrip(ctx, f, f.record(c), func(ctx context.Context) ([]driver.Ticket, error) {
		i, ok := f.inner.(driver.QueueInspector)
		if !ok {
			return nil, fmt.Errorf("%w: %T does not implement driver.QueueInspector", driver.ErrRefused, f.inner)
		}
		return i.Tickets(ctx, name)
	})
}

// Close makes pending calls return [driver.ErrClosed], aborts the messages in
// transit, waits for their goroutines, and closes the wrapped store.
func (f *Faulty) Close(ctx context.Context) error {
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.cancel()
	f.inFlight.Wait()
	return f.inner.Close(ctx)
}
