package drivertest

import (
	"context"
	"fmt"
	"reflect"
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

// Attach implements [driver.Store].
func (f *Faulty) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	f.mu.Lock()
	f.notify = notify
	f.mu.Unlock()
	f.inner.Attach(info, f.Tell)
}

// Leave implements [driver.Leaver]. It does nothing, because calls already
// return when their context is done.
func (f *Faulty) Leave(string) {}

// BeginWait implements [driver.WaitTracker]. It is no request, so faults do not affect it.
func (f *Faulty) BeginWait(name, owner string) (end func()) { return beginWait(f.inner, name, owner) }

func beginWait(s driver.Store, name, owner string) (end func()) {
	if t, ok := s.(driver.WaitTracker); ok {
		return t.BeginWait(name, owner)
	}
	return func() {}
}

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
	c := Call{Method: Downgrade, Name: h.Name, Owner: h.Owner, Hold: h}
	return forwardVoid(ctx, f, c, func(ctx context.Context, s driver.Downgrader) error {
		return s.Downgrade(ctx, h)
	})
}

// Break implements [driver.Store].
func (f *Faulty) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	c := Call{Method: Break, Name: name, Owner: owner}
	return forwardVoid(ctx, f, c, func(ctx context.Context, s driver.Store) error {
		return s.Break(ctx, name, owner, token, now)
	})
}

// Inspect implements [driver.Store].
func (f *Faulty) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	return forward(ctx, f, Call{Method: Inspect, Name: name}, func(ctx context.Context, s driver.Store) ([]driver.Holding, error) {
		return s.Inspect(ctx, name)
	})
}

// Tickets implements [driver.Store].
func (f *Faulty) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	return forward(ctx, f, Call{Method: Tickets, Name: name}, func(ctx context.Context, s driver.Store) ([]driver.Ticket, error) {
		return s.Tickets(ctx, name)
	})
}

// Ping implements [driver.Store]. Faults do not affect it, because its context may have no deadline.
func (f *Faulty) Ping(ctx context.Context) error { return f.inner.Ping(ctx) }

// Diagnose implements [driver.Store]. Faults affect only the engine's test lock.
func (f *Faulty) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	return f.inner.Diagnose(ctx)
}

// PatientRenewals implements [driver.Store].
func (f *Faulty) PatientRenewals() int { return f.inner.PatientRenewals() }

// forward sends a request that needs the interface S to the wrapped store.
func forward[S, R any](ctx context.Context, f *Faulty, c Call, call func(context.Context, S) (R, error)) (R, error) {
	c.N = f.nextSeq()
	return roundTrip(ctx, f, f.record(c), func(ctx context.Context) (reply R, err error) {
		s, err := innerAs[S](f)
		if err != nil {
			return reply, err
		}
		return call(ctx, s)
	})
}

// forwardVoid is forward for a request whose only result is an error.
func forwardVoid[S any](ctx context.Context, f *Faulty, c Call, call func(context.Context, S) error) error {
	_, err := forward(ctx, f, c, func(ctx context.Context, s S) (struct{}, error) { return struct{}{}, call(ctx, s) })
	return err
}

func innerAs[S any](f *Faulty) (S, error) {
	s, ok := f.inner.(S)
	if !ok {
		return s, fmt.Errorf("%w: %T does not implement %v", driver.ErrRefused, f.inner, reflect.TypeFor[S]())
	}
	return s, nil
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
