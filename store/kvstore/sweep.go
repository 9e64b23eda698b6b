package kvstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

const (
	sweepChance   = 32 // one in so many new records starts a sweep
	sweepInterval = time.Hour
	sweepLinger   = time.Second
	sweepRequests = 8
)

// A sweeper deletes idle records. New records pay for that, so a fixed set of names causes no
// requests, and processes that take a single lock do their share.
type sweeper struct {
	mu      sync.Mutex
	started time.Time
	done    chan struct{} // of the latest sweep
}

// created is called after the client has created a record.
func (w *sweeper) created(s *Store) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if rand.N(sweepChance) != 0 || time.Since(w.started) < sweepInterval {
		return
	}
	done := make(chan struct{})
	w.started, w.done = time.Now(), done
	s.tasks.Go(func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(s.tasks.Context(), sweepInterval)
		defer cancel()
		// After an error, such as a missing right, the records wait for the next sweep.
		if s.sweep(ctx, Locks) == nil {
			_ = s.sweep(ctx, Values)
		}
	})
}

// linger gives a sweep that has just started some time before the store is closed.
func (w *sweeper) linger(ctx context.Context) {
	w.mu.Lock()
	started, done := w.started, w.done
	w.mu.Unlock()
	task.AwaitBriefly(ctx, done, min(time.Until(started.Add(sweepLinger)), timeLeft(ctx)/2))
}

func (s *Store) sweep(ctx context.Context, space Space) error {
	return s.eachPage(ctx, space, task.Timeout, func(p Page, _ state.Now) error {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(sweepRequests)
		items := slices.DeleteFunc(p.Items, func(item Item) bool { return p.Now.Sub(item.Modified) < state.IdleTime })
		for _, item := range items {
			group.Go(func() error { return s.deleteIfIdle(ctx, space, item, p) })
		}
		return group.Wait()
	})
}

func (s *Store) deleteIfIdle(ctx context.Context, space Space, item Item, p Page) (err error) {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	if p.Partial {
		item, err = s.get(ctx, item.Key)
	}
	if err != nil || item.Data == nil || item.Foreign != nil {
		return ctx.Err()
	}
	r, err := decode(item)
	if err != nil || s.backend.Key(space, r.Name) != item.Key || !r.Idle(state.TimeOf(p.Now)) {
		return nil
	}
	if err := s.backend.Delete(ctx, item); !errors.Is(err, ErrConflict) {
		return err
	}
	return nil
}
