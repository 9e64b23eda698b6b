package sqlitestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// A rival is a hold of the same name in a neighbor. A client commits its grant first and looks for
// rivals afterwards, so of two simultaneous grants at least one sees the other. A grant counts only
// once no rival conflicts with it. If both see each other, the later one is given back at once, and
// the earlier one waits for that. No notification comes from a neighbor, so its waiters poll.

// heldByRival is the value of Busy.Seen if a rival is in the way.
type heldByRival struct{}

func waitsForRival(b *driver.Busy) bool { return b != nil && b.Seen == heldByRival{} }

// rivalPoll returns the time until a waiter looks again. It varies, so that two waiters that have
// both given their grants back do not meet again.
func rivalPoll() time.Duration { return pollInterval/2 + rand.N(pollInterval/2) }

// checkRivals returns the error with which the rivals refuse r, which has no grant yet. It spares
// a waiter the grants that it would only give back, and that would keep others out meanwhile.
func (s *Store) checkRivals(ctx context.Context, r driver.Request) error {
	rivals, used, err := s.findRivals(ctx, r)
	if err != nil {
		return err
	}
	return conflict(r, rivals, used)
}

// confirm returns nil if the grant of h counts. Otherwise it gives the grant back.
func (s *Store) confirm(ctx context.Context, r driver.Request, h driver.Hold) error {
	refusal := s.outlastRivals(ctx, r, h)
	if refusal == nil {
		return nil
	}
	if _, err := s.Release(ctx, h); err != nil && !errors.Is(err, driver.ErrClosed) {
		return fmt.Errorf("%w: giving back a grant: %v", driver.ErrUnknown, err) //nolint:errorlint // Its kind would say that nothing was acquired.
	}
	return refusal
}

// outlastRivals is like checkRivals after the grant of h, but lets later grants step back. An older
// client does not do that, so the wait is brief.
func (s *Store) outlastRivals(ctx context.Context, r driver.Request, h driver.Hold) error {
	isLater := func(rival driver.Holding) bool {
		return cmp.Or(cmp.Compare(rival.Token, h.Token), cmp.Compare(rival.Owner, h.Owner)) > 0
	}
	for end := time.Now().Add(s.timing.rival); ; backoff.Sleep(ctx, minPollInterval) {
		rivals, used, err := s.findRivals(ctx, r)
		if err != nil {
			return err
		}
		refusal := conflict(r, rivals, used)
		if refusal == nil || time.Now().After(end) || ctx.Err() != nil {
			return refusal
		}
		if err := conflict(r, slices.DeleteFunc(rivals, isLater), used); err != nil {
			return err
		}
	}
}

// findRivals returns the rivals of r. If there are any and r asks for permits, it also returns the
// number that other owners have in this directory.
func (s *Store) findRivals(ctx context.Context, r driver.Request) (rivals []driver.Holding, used int, err error) {
	rivals, err = s.neighbors.holdings(ctx, s.dir, r.Name)
	if err != nil || len(rivals) == 0 || r.Kind != driver.Permit {
		return rivals, 0, err
	}
	own, err := s.holdings(ctx, r.Name)
	for _, h := range own {
		if h.Owner != r.Owner {
			used += h.Permits
		}
	}
	return rivals, used, err
}

// conflict returns the error for r if the rivals were holds of its own directory, in which other
// owners have used permits.
func conflict(r driver.Request, rivals []driver.Holding, used int) error {
	for _, h := range rivals {
		if err := mismatch(r, h.Kind, h.Capacity); err != nil {
			return err
		}
		used += h.Permits
		bothRead := r.Kind == driver.Read && h.Kind == driver.Read
		fits := r.Kind == driver.Permit && used+r.Permits <= r.Capacity
		if !bothRead && !fits {
			return &driver.Busy{Owner: h.Owner, Kind: h.Kind, Left: h.Left, Resting: h.Resting, Seen: heldByRival{}}
		}
	}
	return nil
}
