package kvstore

import (
	"bytes"
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// Get implements driver.ValueStore.
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	tx, err := s.view(ctx, Values, name)
	if err != nil {
		return driver.Value{}, err
	}
	return tx.Get(), nil
}

// Put implements driver.ValueStore.
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	p.Data = bytes.Clone(p.Data)
	return update(ctx, s, Values, p.Name, operation[driver.Value]{apply: func(tx *state.Tx, past history) (driver.Value, error) {
		if past.applied(tx) {
			return driver.Value{Name: p.Name, Version: p.Version, Data: bytes.Clone(p.Data)}, nil
		}
		if tx.Value.Version > p.IfAtMost {
			return tx.Get(), past.check(tx)
		}
		return tx.Put(p), nil
	}})
}

// WaitValue implements driver.ValueStore.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	_, err := withCell(ctx, s, Values, name, func(ctx context.Context, c *cell) (any, error) {
		return nil, c.follow(ctx, "", func(tx *state.Tx) outlook {
			return outlook{ready: tx.Value.Version != version, recheck: watchPoll}
		})
	})
	return err
}

// Values implements driver.ValueStore.
func (s *Store) Values(ctx context.Context) (values []driver.Value, _ error) {
	records, _, err := s.list(ctx, Values, 0)
	for _, tx := range records {
		values = append(values, tx.Get())
	}
	return values, err
}

// Now implements driver.ValueStore.
func (s *Store) Now(ctx context.Context, name string) (time.Time, error) {
	tx, err := s.view(ctx, Values, name)
	if err != nil {
		return time.Time{}, err
	}
	return max(tx.Now.Earliest, tx.Now.Rough).Time(), nil
}
