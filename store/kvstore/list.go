package kvstore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// list returns the records that have holds or a value, sorted by name, and an error for each
// damaged one. The timeout limits each request, unless it is 0.
func (s *Store) list(ctx context.Context, space Space, timeout time.Duration) (records []*state.Tx, damaged []error, err error) {
	last, _ := s.listed.Load(space)
	known, _ := last.(map[string]Item)
	read := map[string]Item{}
	_, err = whileOpen(ctx, s, func(ctx context.Context) (any, error) {
		return nil, s.eachPage(ctx, space, timeout, func(p Page, now state.Now) error {
			if err := s.complete(ctx, p, known, timeout); err != nil {
				return err
			}
			for _, item := range p.Items {
				if p.Partial {
					read[item.Key] = item
				}
				r, err := decode(item)
				if errors.Is(err, driver.ErrCorrupt) {
					damaged = append(damaged, err)
				}
				if err != nil || item.Data == nil || s.backend.Key(space, r.Name) != item.Key {
					continue
				}
				tx := state.Begin(r, state.Deadlines{}.Observe(&r, now), now, "")
				if len(tx.AllHolds()) > 0 || tx.Value.Version != 0 {
					records = append(records, tx)
				}
			}
			return nil
		})
	})
	if err != nil {
		return nil, nil, err
	}
	s.listed.Store(space, read)
	slices.SortFunc(records, func(a, b *state.Tx) int { return strings.Compare(a.Name, b.Name) })
	return records, damaged, nil
}

// eachPage calls f for the pages of a space until it fails.
func (s *Store) eachPage(ctx context.Context, space Space, timeout time.Duration, f func(Page, state.Now) error) error {
	for cursor := ""; ; {
		sent := s.clock.Now()
		p, err := within(ctx, timeout, func(ctx context.Context) (Page, error) {
			p, err := s.backend.List(ctx, space, cursor)
			return p, unsent(err)
		})
		switch {
		case err != nil:
			return err
		case p.Now.IsZero() && len(p.Items) > 0:
			return errNoClock
		}
		if err := f(p, s.now(reading{state.TimeOf(p.Now), s.resolution, sent, s.clock.Now()})); err != nil || p.Next == "" {
			return err
		}
		cursor = p.Next
	}
}

// complete reads the items of a partial page, except those whose version is known.
func (s *Store) complete(ctx context.Context, p Page, known map[string]Item, timeout time.Duration) error {
	if !p.Partial {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxRequests)
	for i, listed := range p.Items {
		if item, ok := known[listed.Key]; ok && item.Version == listed.Version {
			p.Items[i] = item
			continue
		}
		group.Go(func() error {
			item, err := within(ctx, timeout, func(ctx context.Context) (Item, error) { return s.get(ctx, listed.Key) })
			if errors.Is(err, driver.ErrKind) {
				return nil
			}
			p.Items[i] = item
			return err
		})
	}
	return group.Wait()
}

// within runs a request with the client's timeout, unless that is 0.
func within[T any](ctx context.Context, timeout time.Duration, request func(context.Context) (T, error)) (result T, err error) {
	retry := lockerr.Retry
	if timeout > 0 {
		retry = lockerr.Request(timeout).Retry
	}
	err = retry(ctx, func(ctx context.Context) error {
		result, err = request(ctx)
		lockerr.Progress(ctx)
		return err
	})
	return result, err
}
