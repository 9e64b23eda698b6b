package send

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A Creation says what to do about missing tables.
type Creation int

const (
	CreateNothing Creation = iota
	CreateTables
	CreateAll // see Backend.Create
)

// WithTables calls f once the tables are known to exist, and once more if they have been
// dropped or moved since. The caller has a slot.
func (s *Sender) WithTables(ctx context.Context, create Creation, f func() error) (err error) {
	for range 2 {
		if err := s.CheckTables(ctx, create); err != nil {
			return BeforeRequest(err)
		}
		if err = f(); !errors.Is(err, sqlstore.ErrNoTable) {
			break
		}
		s.checked.Store(false)
	}
	return err
}

// BeforeRequest returns the error of a step that precedes a request. The request itself was
// not sent, so there is nothing to release.
func BeforeRequest(err error) error {
	if errors.Is(err, driver.ErrUnknown) {
		return sqlstore.NotSent(errors.New(strings.TrimPrefix(err.Error(), driver.ErrUnknown.Error()+": ")))
	}
	return err
}

// WithQueue is like WithTables, but also creates the tables of tickets, shared holds and
// values if f misses one.
func (s *Sender) WithQueue(ctx context.Context, f func() error) error {
	return s.WithTables(ctx, CreateTables, func() error {
		if err := f(); !errors.Is(err, sqlstore.ErrNoTable) {
			return err
		}
		if err := s.backend.CreateQueue(ctx); err != nil {
			return BeforeRequest(err)
		}
		return f()
	})
}

// ForgetCheck makes the next request check the tables again.
func (s *Sender) ForgetCheck() { s.checked.Store(false) }

func (s *Sender) CheckTables(ctx context.Context, create Creation) error {
	if s.checked.Load() {
		return nil
	}
	select {
	case s.checking <- struct{}{}:
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return sqlstore.NotSent(ctx.Err())
	}
	if s.checked.Load() {
		return nil
	}
	version, err := s.backend.Check(ctx)
	if errors.Is(err, sqlstore.ErrNoTable) {
		s.tablesMissing()
	}
	if create != CreateNothing && errors.Is(err, sqlstore.ErrNoTable) {
		// A failure does not matter if another process has created the tables.
		createErr := s.backend.Create(ctx, create == CreateAll)
		if version, err = s.backend.Check(ctx); createErr != nil && errors.Is(err, sqlstore.ErrNoTable) {
			return createErr
		}
	}
	if err != nil {
		return err
	}
	if version < sqlstore.Version {
		t := s.backend.Table()
		return fmt.Errorf("%w: the lock table has the outdated schema version %d; stop its clients, drop the tables %s, %s, %s and %s, and run holdfast init",
			driver.ErrRefused, version, t, t+sqlstore.MetaSuffix, t+sqlstore.QueueSuffix, t+sqlstore.SharedSuffix)
	}
	if version > sqlstore.Version {
		return fmt.Errorf("%w: the lock table has schema version %d, but this program supports version %d; upgrade Holdfast", driver.ErrRefused, version, sqlstore.Version)
	}
	s.checked.Store(true)
	return nil
}

func (s *Sender) IfTablesExist(f func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return sqlstore.IgnoreNoTable(s.WithTables(ctx, CreateNothing, func() error { return f(ctx) }))
	}
}

// Update returns a statement that finds no rows if the tables are missing.
func (s *Sender) Update(r Rank, f func(context.Context, []*sqlstore.Op) error) Statement {
	return Statement{Rank: r, Run: func(ctx context.Context, ops []*sqlstore.Op) error {
		return sqlstore.IgnoreNoTable(s.WithTables(ctx, CreateNothing, func() error { return f(ctx, ops) }))
	}}
}
