package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// A creation says what to do about missing tables.
type creation int

const (
	createNothing creation = iota
	createTables
	createAll // see Backend.Create
)

// withTables calls f once the tables are known to exist, and once more if they have been
// dropped or moved since. The caller has a slot.
func (s *sender) withTables(ctx context.Context, create creation, f func() error) (err error) {
	for range 2 {
		if err := s.checkTables(ctx, create); err != nil {
			return beforeRequest(err)
		}
		if err = f(); !errors.Is(err, ErrNoTable) {
			break
		}
		s.checked.Store(false)
	}
	return err
}

// beforeRequest returns the error of a step that precedes a request. The request itself was
// not sent, so there is nothing to release.
func beforeRequest(err error) error {
	if errors.Is(err, driver.ErrUnknown) {
		return notSent(errors.New(strings.TrimPrefix(err.Error(), driver.ErrUnknown.Error()+": ")))
	}
	return err
}

// withQueue is like withTables, but also creates the tables of tickets, shared holds and
// values if f misses one.
func (s *sender) withQueue(ctx context.Context, f func() error) error {
	return s.withTables(ctx, createTables, func() error {
		if err := f(); !errors.Is(err, ErrNoTable) {
			return err
		}
		if err := s.backend.CreateQueue(ctx); err != nil {
			return beforeRequest(err)
		}
		return f()
	})
}

// forgetCheck makes the next request check the tables again.
func (s *sender) forgetCheck() { s.checked.Store(false) }

func (s *sender) checkTables(ctx context.Context, create creation) error {
	if s.checked.Load() {
		return nil
	}
	if err := take(ctx, s.checking); err != nil {
		return err
	}
	defer func() { <-s.checking }()
	if s.checked.Load() {
		return nil
	}
	version, err := s.backend.Check(ctx)
	if errors.Is(err, ErrNoTable) {
		s.tablesMissing()
	}
	if create != createNothing && errors.Is(err, ErrNoTable) {
		// A failure does not matter if another process has created the tables.
		createErr := s.backend.Create(ctx, create == createAll)
		if version, err = s.backend.Check(ctx); createErr != nil && errors.Is(err, ErrNoTable) {
			return createErr
		}
	}
	if err != nil {
		return err
	}
	if version < Version {
		t := s.backend.Table()
		return fmt.Errorf("%w: the lock table has the outdated schema version %d; stop its clients, drop the tables %s, %s, %s and %s, and run holdfast init",
			driver.ErrRefused, version, t, t+MetaSuffix, t+QueueSuffix, t+SharedSuffix)
	}
	if version > Version {
		return fmt.Errorf("%w: the lock table has schema version %d, but this program supports version %d; upgrade Holdfast", driver.ErrRefused, version, Version)
	}
	s.checked.Store(true)
	return nil
}

func (s *sender) ifTablesExist(f func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return ignoreNoTable(s.withTables(ctx, createNothing, func() error { return f(ctx) }))
	}
}

// update returns a statement that finds no rows if the tables are missing.
func (s *sender) update(f func(context.Context, []*Op) error) statement {
	return statement{run: func(ctx context.Context, ops []*Op) error {
		return ignoreNoTable(s.withTables(ctx, createNothing, func() error { return f(ctx, ops) }))
	}}
}
