package record

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
)

// MarkInterrupted returns r or its successor. It sets the outcome of a run that has reported
// none and no longer holds the lock. Of a run in progress, it also returns the hold.
func (s *Store) MarkInterrupted(ctx context.Context, r Record, patience time.Duration) (Record, driver.Holding, error) {
	if r.Token == 0 || r.Outcome != "" {
		return r, driver.Holding{}, nil
	}
	hold, held, err := s.holdOf(ctx, r, patience)
	if held || err != nil {
		return r, hold, err
	}
	// The run may have ended in order since r was read.
	latest, err := s.Get(ctx, r.Name, patience)
	if err == nil && latest.Version == r.Version {
		latest.Outcome = Interrupted
	}
	return latest, hold, err
}

// holdOf returns the hold of the leader or the run in r, if it still exists.
func (s *Store) holdOf(ctx context.Context, r Record, patience time.Duration) (h driver.Holding, held bool, err error) {
	if r.Token == 0 {
		return h, false, nil
	}
	holds, err := s.HoldsOf(ctx, r.Name, patience)
	for _, h := range holds {
		if h.Token == r.Token {
			return h, true, nil
		}
	}
	return h, false, err
}

// ConfirmHold asks the store whether it still has the hold. It compares owners, because tokens can
// repeat after a loss of data.
func (s *Store) ConfirmHold(ctx context.Context, h *engine.Handle, patience time.Duration) (bool, error) {
	own := h.Record()
	holds, err := s.HoldsOf(ctx, own.Name, patience)
	return slices.ContainsFunc(holds, func(x driver.Holding) bool { return x.Owner == own.Owner && !x.Unsure }), err
}

// HoldsOf returns the holds of the named lock.
func (s *Store) HoldsOf(ctx context.Context, name string, patience time.Duration) ([]driver.Holding, error) {
	return engine.Read(ctx, s.engine, patience, func(ctx context.Context) ([]driver.Holding, error) {
		return s.store.Inspect(ctx, name)
	})
}

// ConfirmLeader removes the leader from r unless it still holds the lock, because a leader that
// has crashed leaves its record behind.
func (s *Store) ConfirmLeader(ctx context.Context, r Record) (Record, time.Duration, error) {
	h, held, err := s.holdOf(ctx, r, 0)
	if !held || h.Revoked {
		r = Record{Name: r.Name, Version: r.Version, Kind: r.Kind}
	}
	return r, h.Left, err
}
