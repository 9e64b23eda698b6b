package kvstore

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// MaxRecordBytes is the size of the largest record. Most have less than 1 KiB.
const MaxRecordBytes = state.MaxBytes

const (
	minTTL      = 100 * time.Millisecond
	maxRequests = 32 // in flight for one call of Renew or List, and for all of Try and Wait

	maxSlowRenewals = 128 // in flight for one call of Renew whose replies are late
)

// Options configure a Store.
type Options struct {
	// ObservedExpiry makes the client distrust the server's clock. It then takes a dead holder's
	// lock only after it has itself seen no renewal for the TTL, which a process that tries
	// once never does. All clients of a store should have the same setting.
	ObservedExpiry bool
}

// A Store is one client of a backend. Pass it to holdfast.New.
type Store struct {
	backend    Backend
	options    Options
	resolution time.Duration
	absentLag  time.Duration
	lead       time.Duration // see Info.RoundsUp
	profile    driver.Profile
	self       driver.ClientInfo
	clock      clock.Clock
	tasks      *task.Group
	cells      cellTable
	sweeper    sweeper
	waits      sync.Map // the time.Time at which each owner without Fair began to wait

	// listed has the items that the last listing of each Space had to read one by one, as a
	// map[string]Item that never changes. A console then reads only the records that have changed.
	listed sync.Map

	// slots limits the requests of Try and Wait. Renewals would otherwise queue behind
	// thousands of them, in a connection pool or in the server.
	slots chan struct{}

	watchRefused atomic.Pointer[time.Time]
}

var _ interface {
	driver.Store
	driver.Downgrader
	driver.Lister
	driver.Transferer
	driver.ValueStore
	driver.WaitTracker
} = (*Store)(nil)

// New returns a store that keeps its locks in b. It sends no request. The options may be nil.
func New(b Backend, o *Options) *Store {
	info := b.Info()
	resolution := cmp.Or(info.Resolution, time.Millisecond)
	weak := append([]driver.Weakness{driver.ClockStep, driver.LateDuplicates, driver.TokenNeedsClock}, info.Weak...)
	slices.Sort(weak)
	var lead time.Duration
	if info.RoundsUp {
		lead = resolution
	}
	_, watches := b.(Watcher)
	return &Store{
		backend: b, options: *cmp.Or(o, new(Options)), resolution: resolution, absentLag: info.AbsentLag, lead: lead,
		clock: clock.SuspendAware(), tasks: task.NewGroup(), slots: make(chan struct{}, maxRequests),
		profile: driver.Profile{
			Name: info.Name, Place: info.Place, MinTTL: max(resolution, minTTL), Unit: resolution, Weak: slices.Compact(weak),
			Signals: watches, Fair: true, LooseQueue: true,
			Kinds:  []driver.Kind{driver.Read, driver.Write, driver.Permit},
			Values: driver.AtomicValues, Transfers: true,
		},
	}
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile { return s.profile }

// Attach implements driver.Store. The store sends no events.
func (s *Store) Attach(info driver.ClientInfo, _ func(driver.Event)) { s.self = info }

// Close implements driver.Store. It closes the backend, if that has a method for it.
func (s *Store) Close(ctx context.Context) error {
	if s.tasks.Stopped() {
		return nil
	}
	s.sweeper.linger(ctx)
	s.tasks.Stop()
	s.tasks.Wait()
	if b, ok := s.backend.(interface{ Close(context.Context) error }); ok {
		return b.Close(ctx)
	}
	return nil
}

// whileOpen calls f with a context that Close cancels.
func whileOpen[T any](ctx context.Context, s *Store, f func(context.Context) (T, error)) (result T, err error) {
	ctx, leave, err := s.tasks.Enter(ctx)
	if err != nil {
		return result, err
	}
	defer leave()
	if result, err = f(ctx); err != nil && s.tasks.Stopped() {
		err = driver.ErrClosed
	}
	return result, err
}
