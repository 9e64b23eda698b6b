package send

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
)

// A Sender runs the requests of one client on its backend.
type Sender struct {
	Client string        // the description that grants and tickets store; set before the first request
	Stall  time.Duration // lets background requests and tickets last longer; zero outside tests

	backend       sqlstore.Backend
	tasks         *task.Group
	scarcity      *conns.Scarcity
	tablesMissing func() // see OnMissingTables

	slots    chan struct{} // has one element for each call of the backend
	checking chan struct{} // held, after a slot, while the schema is checked or created
	checked  atomic.Bool   // the tables exist and have the right version

	// These get renewals past dead connections; see silence.go.
	patient     atomic.Int32              // statements of patient renewals that are running
	silentSince atomic.Pointer[time.Time] // the start of the first renewal after the latest reply, or nil
	extraSlot   chan struct{}
}

// New returns a sender for b, and the scarcity that learns the results of its requests.
func New(b sqlstore.Backend, tasks *task.Group) (*Sender, *conns.Scarcity) {
	s := &Sender{
		backend: b, tasks: tasks, tablesMissing: func() {},
		slots: make(chan struct{}, sqlstore.MaxCalls), checking: make(chan struct{}, 1), extraSlot: make(chan struct{}, 1),
	}
	s.scarcity = conns.New(b, tasks, s)
	return s, s.scarcity
}

// OnMissingTables sets a function that is called whenever a check finds no tables, before they are
// created again. It must precede the first request.
func (s *Sender) OnMissingTables(f func()) { s.tablesMissing = f }

// request calls f with a slot.
func (s *Sender) request(ctx context.Context, f func(context.Context) error) error {
	ctx, leave, err := s.tasks.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if err := sqlstore.Take(ctx, s.slots); err != nil {
		return s.orClosed(err)
	}
	err = s.scarcity.Sparingly(ctx, f)
	s.freeSlot(s.slots, err)
	return s.orClosed(err)
}

// Busy reports whether a request is running.
func (s *Sender) Busy() bool { return len(s.slots) > 0 }

// freeSlot ends a call of the backend that has returned err.
func (s *Sender) freeSlot(slots <-chan struct{}, err error) {
	<-slots
	if err == nil || errors.Is(err, sqlstore.ErrConflict) {
		s.silentSince.Store(nil)
	}
	s.scarcity.RecordRequest(err)
}

// orClosed replaces the error of a call that Close interrupted.
func (s *Sender) orClosed(err error) error {
	if err != nil && s.tasks.Stopped() {
		return driver.ErrClosed
	}
	return err
}

// AfterWrite returns the error of a step that follows a successful write.
func (s *Sender) AfterWrite(err error) error {
	if err == nil || errors.Is(err, driver.ErrUnknown) {
		return err
	}
	return s.orClosed(fmt.Errorf("%w: %v", driver.ErrUnknown, err))
}

// RequestRows calls f unless the tables are missing, and repeats it as RequestPatiently does.
func (s *Sender) RequestRows(ctx context.Context, f func(context.Context) error) error {
	return s.RequestPatiently(ctx, MaxRefusals, s.IfTablesExist(f))
}

// MaxRefusals lets an operator's request outlast a moment in which no connection is left.
const MaxRefusals = 4

// RequestPatiently is like request, but repeats f after a conflict, and after the given number
// of refused connections.
func (s *Sender) RequestPatiently(ctx context.Context, refusals int, f func(context.Context) error) error {
	for failures := 1; ; failures++ {
		err := s.request(ctx, f)
		if !errors.Is(err, sqlstore.ErrConflict) && (failures > refusals || !errors.Is(err, lockerr.ErrNoConnection)) {
			return err
		}
		if backoff.Sleep(ctx, backoff.Delay(failures)); ctx.Err() != nil {
			return err
		}
	}
}

// BackgroundTimeout limits a request that has no caller.
const BackgroundTimeout = 3 * time.Second

// Background sends a request that has no caller.
func (s *Sender) Background(f func(context.Context) error) error {
	defer s.scarcity.TakeTurn(s.tasks.Context())()
	ctx, cancel := context.WithTimeout(s.tasks.Context(), BackgroundTimeout+s.Stall)
	defer cancel()
	return s.RequestPatiently(ctx, 0, s.IfTablesExist(f))
}

// Administer is like request, for work of many statements whose context may have no deadline.
func (s *Sender) Administer(ctx context.Context, f func(context.Context) error) error {
	limit := lockerr.Limit{Duration: time.Minute, Setting: "the fixed limit for creating or checking the tables"}
	return limit.Do(ctx, func(ctx context.Context) error { return s.request(ctx, f) })
}
