package sqlitestore

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Store is one client's connection to a state directory. It implements driver.Store,
// Downgrader, Watcher, Inheritor, ValueStore and Transferer. Most programs should call New
// instead; Store is for composing stores.
type Store struct {
	dir     statedir.Dir
	profile driver.Profile
	timing  timing
	info    driver.ClientInfo  // set by Attach, before any other method
	notify  func(driver.Event) // set by Attach

	closed     context.Context // canceled by Close
	markClosed context.CancelFunc
	currentSem chan struct{}          // semaphore that serializes changes to current
	current    atomic.Pointer[openDB] // nil until first used
	otherBoot  otherBootHolds
	neighbors  neighbors
}

var (
	_ driver.Store      = (*Store)(nil)
	_ driver.Downgrader = (*Store)(nil)
	_ driver.Watcher    = (*Store)(nil)
	_ driver.Inheritor  = (*Store)(nil)
	_ driver.ValueStore = (*Store)(nil)
	_ driver.Transferer = (*Store)(nil)
)

// NewStore returns a Store. The first request opens the directory and creates it if
// necessary.
func NewStore(o *Options) (*Store, error) {
	d, err := o.stateDir()
	if err != nil {
		return nil, err
	}
	return newStore(d), nil
}

func newStore(d statedir.Dir) *Store {
	s := &Store{
		dir:        d,
		timing:     defaultTiming,
		notify:     func(driver.Event) {},
		currentSem: make(chan struct{}, 1),
	}
	s.closed, s.markClosed = context.WithCancel(context.Background())
	s.profile = s.Profile()
	s.neighbors.attach(s.info, s.notify)
	return s
}

// Attach implements driver.Store.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.info, s.notify = info, notify
	s.neighbors.attach(info, notify)
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile {
	return driver.Profile{
		Name:    "sqlite",
		MinTTL:  100 * time.Millisecond,
		Unit:    time.Millisecond,
		Clock:   driver.SharedClock,
		Signals: filewatch.Supported,
		Queue:   true,
		Fair:    true,
		Blocks:  true,
		Kinds:   []driver.Kind{driver.Read, driver.Write, driver.Permit},
		Weak:    []driver.Weakness{driver.TokenNeedsClock},

		Values:    driver.AtomicValues,
		Transfers: true,
	}
}

// Inherit implements driver.Inheritor. It returns the client's liveness file.
func (s *Store) Inherit() []*os.File {
	if odb := s.current.Load(); odb != nil {
		return []*os.File{odb.liveness.OSFile()}
	}
	return nil
}

// Close implements driver.Store. Unreleased holds remain until they expire. Cleanup is
// brief and runs even if ctx is done.
func (s *Store) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), database.BusyTimeout)
	defer cancel()
	s.markClosed()
	s.neighbors.close(ctx)
	if err := s.lockCurrent(ctx); err != nil {
		return err
	}
	defer s.unlockCurrent()
	odb := s.current.Swap(nil)
	if odb == nil {
		return nil
	}
	return odb.close(ctx)
}

func (s *Store) isClosed() bool { return s.closed.Err() != nil }
