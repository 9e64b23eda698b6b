package drivertest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// fullStore lists the interfaces that the memory store implements.
type fullStore interface {
	driver.Store
	driver.Proposer
	driver.Watcher
	driver.Downgrader
	driver.ValueStore
	driver.Transferer
}

// A hookedStore wraps a correct store. Each non-nil hook replaces a method or
// modifies its result.
type hookedStore struct {
	fullStore
	counter       *atomic.Int64 // shared by all clients of a backend
	try           func(ctx context.Context, r driver.Request) (driver.Grant, error)
	refill        func(ctx context.Context, r driver.Request) (first, last int64, err error)
	wait          func(ctx context.Context, r driver.Request, b *driver.Busy) error
	watch         func(r driver.Request, b *driver.Busy, wake func()) func()
	renew         func(ctx context.Context, h driver.Hold) (driver.Validity, error)
	renewBatch    func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error))
	release       func(ctx context.Context, h driver.Hold) (driver.Released, error)
	breakHold     func(ctx context.Context, name, owner string, token int64, now bool) error
	inspect       func(ctx context.Context, name string) ([]driver.Holding, error)
	tickets       func(ctx context.Context, name string) ([]driver.Ticket, error)
	downgrade     func(ctx context.Context, h driver.Hold) error
	put           func(ctx context.Context, p driver.Put) (driver.Value, error)
	now           func() time.Time
	waitValue     func(ctx context.Context) error
	transfer      func(ctx context.Context, t driver.Transfer) (driver.Grant, error)
	alterUpdate   func(u *driver.LatchUpdate)
	alterLatches  func(all []driver.Latch)
	propose       func(ctx context.Context, p driver.Proposal) (driver.Grant, error)
	alterStanding func(s *driver.Standing)
	admit         func(ctx context.Context, run string, floor int64) error
	alterFinding  func(f *driver.Finding)
	profile       func() driver.Profile
	close         func(ctx context.Context) error
}

func (s *hookedStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if s.try != nil {
		return s.try(ctx, r)
	}
	return s.fullStore.Try(ctx, r)
}

// Refill imitates the method, which the memory store lacks, for a lock without waiters.
func (s *hookedStore) Refill(ctx context.Context, r driver.Request) (first, last int64, err error) {
	if s.refill != nil {
		return s.refill(ctx, r)
	}
	hold := driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL}
	s.Renew(ctx, []driver.Hold{hold}, func(_ int, _ driver.Validity, cause error) { err = cause })
	if err != nil {
		return 0, 0, driver.ErrGone
	}
	_, _ = s.Release(ctx, hold)
	g, err := s.Try(ctx, r)
	return g.First, g.Last, err
}

func (s *hookedStore) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	if s.wait != nil {
		return s.wait(ctx, r, b)
	}
	return s.fullStore.Wait(ctx, r, b)
}

func (s *hookedStore) Watch(r driver.Request, b *driver.Busy, wake func()) func() {
	if s.watch != nil {
		return s.watch(r, b, wake)
	}
	return s.fullStore.Watch(r, b, wake)
}

func (s *hookedStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	switch {
	case s.renewBatch != nil:
		s.renewBatch(ctx, hs, done)
	case s.renew != nil:
		for i, h := range hs {
			v, err := s.renew(ctx, h)
			done(i, v, err)
		}
	default:
		s.fullStore.Renew(ctx, hs, done)
	}
}

func (s *hookedStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	if s.release != nil {
		return s.release(ctx, h)
	}
	return s.fullStore.Release(ctx, h)
}

func (s *hookedStore) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	if s.breakHold != nil {
		return s.breakHold(ctx, name, owner, token, now)
	}
	return s.fullStore.Break(ctx, name, owner, token, now)
}

func (s *hookedStore) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if s.inspect != nil {
		return s.inspect(ctx, name)
	}
	return s.fullStore.Inspect(ctx, name)
}

func (s *hookedStore) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	if s.tickets != nil {
		return s.tickets(ctx, name)
	}
	return s.fullStore.Tickets(ctx, name)
}

func (s *hookedStore) Downgrade(ctx context.Context, h driver.Hold) error {
	if s.downgrade != nil {
		return s.downgrade(ctx, h)
	}
	return s.fullStore.Downgrade(ctx, h)
}

func (s *hookedStore) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	if s.put != nil {
		return s.put(ctx, p)
	}
	return s.fullStore.Put(ctx, p)
}

func (s *hookedStore) Now(ctx context.Context, name string) (time.Time, error) {
	if s.now != nil {
		return s.now(), nil
	}
	return s.fullStore.Now(ctx, name)
}

func (s *hookedStore) WaitValue(ctx context.Context, name string, version int64) error {
	if s.waitValue != nil {
		return s.waitValue(ctx)
	}
	return s.fullStore.WaitValue(ctx, name, version)
}

func (s *hookedStore) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	if s.transfer != nil {
		return s.transfer(ctx, t)
	}
	return s.fullStore.Transfer(ctx, t)
}

func (s *hookedStore) Propose(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
	if s.propose != nil {
		return s.propose(ctx, p)
	}
	return s.fullStore.Propose(ctx, p)
}

func (s *hookedStore) Standing(ctx context.Context) (driver.Standing, error) {
	standing, err := s.fullStore.Standing(ctx)
	if s.alterStanding != nil {
		s.alterStanding(&standing)
	}
	return standing, err
}

func (s *hookedStore) Admit(ctx context.Context, run string, floor int64) error {
	if s.admit != nil {
		return s.admit(ctx, run, floor)
	}
	return s.fullStore.Admit(ctx, run, floor)
}

func (s *hookedStore) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	found, err := s.fullStore.Diagnose(ctx)
	if s.alterFinding != nil {
		for i := range found {
			s.alterFinding(&found[i])
		}
	}
	return found, err
}

func (s *hookedStore) Profile() driver.Profile {
	if s.profile != nil {
		return s.profile()
	}
	p := s.fullStore.Profile()
	p.Latches = true // see latcher_test.go
	return p
}

func (s *hookedStore) Close(ctx context.Context) error {
	if s.close != nil {
		return s.close(ctx)
	}
	return s.fullStore.Close(ctx)
}

// holding returns the current hold of name, or the zero Holding.
func (s *hookedStore) holding(ctx context.Context, name string) driver.Holding {
	hs, err := s.fullStore.Inspect(ctx, name)
	if err != nil || len(hs) == 0 {
		return driver.Holding{}
	}
	return hs[0]
}

// renewOne renews one hold on the wrapped store.
func (s *hookedStore) renewOne(ctx context.Context, h driver.Hold) (v driver.Validity, err error) {
	s.fullStore.Renew(ctx, []driver.Hold{h}, func(_ int, w driver.Validity, e error) { v, err = w, e })
	return v, err
}

// reacquire acquires the lock again for h's owner.
func (s *hookedStore) reacquire(ctx context.Context, h driver.Hold) (driver.Validity, error) {
	g, err := s.fullStore.Try(ctx, driver.Request{Name: h.Name, Kind: h.Kind, Owner: h.Owner, TTL: h.TTL})
	if err != nil {
		return driver.Validity{}, driver.ErrGone
	}
	return g.Validity, nil
}

// alterGrant modifies each grant that Try returns.
func (s *hookedStore) alterGrant(alter func(r driver.Request, g *driver.Grant)) {
	s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
		g, err := s.fullStore.Try(ctx, r)
		if err == nil {
			alter(r, &g)
		}
		return g, err
	}
}

// alterBusy modifies each Busy that Try returns.
func (s *hookedStore) alterBusy(alter func(b *driver.Busy)) {
	s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
		g, err := s.fullStore.Try(ctx, r)
		if b, ok := errors.AsType[*driver.Busy](err); ok {
			alter(b)
		}
		return g, err
	}
}

// alterRequest modifies each request passed to Try.
func (s *hookedStore) alterRequest(alter func(r *driver.Request)) {
	s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
		alter(&r)
		return s.fullStore.Try(ctx, r)
	}
}

// alterProposal modifies each proposal passed to Propose.
func (s *hookedStore) alterProposal(alter func(p *driver.Proposal)) {
	s.propose = func(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
		alter(&p)
		return s.fullStore.Propose(ctx, p)
	}
}

// alterRelease modifies each hold passed to Release.
func (s *hookedStore) alterRelease(alter func(h *driver.Hold)) {
	s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
		alter(&h)
		return s.fullStore.Release(ctx, h)
	}
}

// alterHolding modifies each Holding that Inspect returns.
func (s *hookedStore) alterHolding(alter func(h *driver.Holding)) {
	s.inspect = func(ctx context.Context, name string) ([]driver.Holding, error) {
		hs, err := s.fullStore.Inspect(ctx, name)
		for i := range hs {
			alter(&hs[i])
		}
		return hs, err
	}
}

// alterName modifies the lock name passed to Try and Release.
func (s *hookedStore) alterName(to func(string) string) {
	s.alterRequest(func(r *driver.Request) { r.Name = to(r.Name) })
	s.alterRelease(func(h *driver.Hold) { h.Name = to(h.Name) })
}
