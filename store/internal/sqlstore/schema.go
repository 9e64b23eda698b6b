package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Init implements driver.Initializer. It creates the tables if they are missing.
func (s *Store) Init(ctx context.Context, o driver.InitOptions) error {
	if o.NewQuorum {
		return lockerr.Invalid("the %s store is not a quorum; initialize it without that option", s.profile.Name)
	}
	s.checked.Store(false)
	return s.administer(ctx, func(ctx context.Context) error {
		if err := s.checkTables(ctx, createAll); err != nil {
			return beforeRequest(err)
		}
		return s.withQueue(ctx, func() error { return cmp.Or(s.checkQueue(ctx), s.checkShared(ctx), s.checkValues(ctx)) })
	})
}

// administer is like request, for work of many statements whose context may have no deadline.
func (s *Store) administer(ctx context.Context, f func(context.Context) error) error {
	limit := lockerr.Limit{Duration: time.Minute, Setting: "the fixed limit for creating or checking the tables"}
	return limit.Do(ctx, func(ctx context.Context) error { return s.request(ctx, f) })
}

// A creation says what to do about missing tables.
type creation int

const (
	createNothing creation = iota
	createTables
	createAll // see Backend.Create
)

// withTables calls f once the tables are known to exist, and once more if they have been
// dropped or moved since. The caller has a slot.
func (s *Store) withTables(ctx context.Context, create creation, f func() error) (err error) {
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
func (s *Store) withQueue(ctx context.Context, f func() error) error {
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

// checkQueue reads the table of tickets.
func (s *Store) checkQueue(ctx context.Context) error {
	_, err := s.backend.Front(ctx, []string{"\x00"})
	return err
}

// checkShared reads the table of shared holds.
func (s *Store) checkShared(ctx context.Context) error {
	return s.backend.FindShared(ctx, []*Op{{ID: -1}})
}

// checkValues reads the table of values.
func (s *Store) checkValues(ctx context.Context) error {
	_, err := s.backend.GetValues(ctx, []string{"\x00"})
	return err
}

func (s *Store) checkTables(ctx context.Context, create creation) error {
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
		s.sightings.holdOffAll()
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
