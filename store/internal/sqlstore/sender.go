package sqlstore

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
)

// A sender runs the requests of one client on its backend.
type sender struct {
	client string        // the description that grants and tickets store; set before the first request
	stall  time.Duration // lets background requests and tickets last longer; zero outside tests

	backend       Backend
	tasks         *task.Group
	scarcity      *scarcity
	tablesMissing func() // see onMissingTables

	slots    chan struct{} // has one element for each call of the backend
	checking chan struct{} // held, after a slot, while the schema is checked or created
	checked  atomic.Bool   // the tables exist and have the right version

	// These get renewals past dead connections; see silence.go.
	patient     atomic.Int32              // statements of patient renewals that are running
	silentSince atomic.Pointer[time.Time] // the start of the first renewal after the latest reply, or nil
	extraSlot   chan struct{}
}

// newSender returns a sender for b, and the scarcity that learns the results of its requests.
func newSender(b Backend, tasks *task.Group) (*sender, *scarcity) {
	s := &sender{
		backend: b, tasks: tasks, tablesMissing: func() {},
		slots: make(chan struct{}, MaxCalls), checking: make(chan struct{}, 1), extraSlot: make(chan struct{}, 1),
	}
	s.scarcity = newScarcity(b, tasks, s)
	return s, s.scarcity
}

// onMissingTables sets a function that is called whenever a check finds no tables, before they are
// created again. It must precede the first request.
func (s *sender) onMissingTables(f func()) { s.tablesMissing = f }

// request calls f with a slot.
func (s *sender) request(ctx context.Context, f func(context.Context) error) error {
	ctx, leave, err := s.tasks.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if err := take(ctx, s.slots); err != nil {
		return s.orClosed(err)
	}
	err = s.scarcity.sparingly(ctx, f)
	s.freeSlot(s.slots, err)
	return s.orClosed(err)
}

// busy reports whether a request is running.
func (s *sender) busy() bool { return len(s.slots) > 0 }

// freeSlot ends a call of the backend that has returned err.
func (s *sender) freeSlot(slots <-chan struct{}, err error) {
	<-slots
	if err == nil || errors.Is(err, ErrConflict) {
		s.silentSince.Store(nil)
	}
	s.scarcity.recordRequest(err)
}

// orClosed replaces the error of a call that Close interrupted.
func (s *sender) orClosed(err error) error {
	if err != nil && s.tasks.Stopped() {
		return driver.ErrClosed
	}
	return err
}

// afterWrite returns the error of a step that follows a successful write.
func (s *sender) afterWrite(err error) error {
	if err == nil || errors.Is(err, driver.ErrUnknown) {
		return err
	}
	return s.orClosed(fmt.Errorf("%w: %v", driver.ErrUnknown, err))
}

// requestRows calls f unless the tables are missing, and repeats it as requestPatiently does.
func (s *sender) requestRows(ctx context.Context, f func(context.Context) error) error {
	return s.requestPatiently(ctx, maxRefusals, s.ifTablesExist(f))
}

// maxRefusals lets an operator's request outlast a moment in which no connection is left.
const maxRefusals = 4

// requestPatiently is like request, but repeats f after a conflict, and after the given number
// of refused connections.
func (s *sender) requestPatiently(ctx context.Context, refusals int, f func(context.Context) error) error {
	for failures := 1; ; failures++ {
		err := s.request(ctx, f)
		if !errors.Is(err, ErrConflict) && (failures > refusals || !errors.Is(err, lockerr.ErrNoConnection)) {
			return err
		}
		if backoff.Sleep(ctx, backoff.Delay(failures)); ctx.Err() != nil {
			return err
		}
	}
}

// backgroundTimeout limits a request that has no caller.
const backgroundTimeout = 3 * time.Second

// background sends a request that has no caller.
func (s *sender) background(f func(context.Context) error) error {
	defer s.scarcity.takeTurn(s.tasks.Context())()
	ctx, cancel := context.WithTimeout(s.tasks.Context(), backgroundTimeout+s.stall)
	defer cancel()
	return s.requestPatiently(ctx, 0, s.ifTablesExist(f))
}

// administer is like request, for work of many statements whose context may have no deadline.
func (s *sender) administer(ctx context.Context, f func(context.Context) error) error {
	limit := lockerr.Limit{Duration: time.Minute, Setting: "the fixed limit for creating or checking the tables"}
	return limit.Do(ctx, func(ctx context.Context) error { return s.request(ctx, f) })
}
