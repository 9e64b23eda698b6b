package locks

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/erasure"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	s.keeper.Retire(h.Owner)
	stored, waited := s.line.Forget(h)
	var ticket int64
	// Each release of permits may let a ticket in. An owner without a grant locks no row, as Leave must.
	if leaves := stored || h.Kind == driver.Permit; leaves && h.Token != 0 {
		ticket = sqlstore.TicketID(h.Name, h.Owner)
	}
	released, left, err := s.releaseHold(ctx, h, ticket)
	if err == nil {
		err = s.keeper.Released(ctx, h.Owner, func(standIn string) error {
			_, _, err := s.releaseHold(ctx, driver.Hold{Name: h.Name, Kind: h.Kind, Owner: standIn, Rest: h.Rest}, 0)
			return err
		})
	}
	if err != nil {
		return driver.Released{}, err
	}
	if released.Freed && (waited || released.Waiters != 0) {
		s.line.Contended(h.Name)
	}
	if !waited { // It has passed no ticket, so those that wait may have none.
		released.Unqueued = released.Waiters
	}
	rowMayBeGone := !released.Freed && h.Token != 0 && released.Token == 0
	if rowMayBeGone && s.guard.Erased(ctx, []*send.Call{{Name: h.Name}})[h.Name] {
		released.Cause = erasure.ErrErased
	}
	if stored && !left {
		// A failure must not hide that the hold has ended. The ticket then expires.
		if err := s.line.Leave(ctx, h.Name, h.Owner); err != nil && !released.Freed && !errors.Is(err, driver.ErrRefused) {
			return driver.Released{}, err
		}
	}
	return released, nil
}

// releaseHold also reports whether it has deleted the ticket, which may be 0.
func (s *Store) releaseHold(ctx context.Context, h driver.Hold, ticket int64) (_ driver.Released, left bool, _ error) {
	if sqlstore.IsShared(h.Kind) {
		return s.releaseShared(ctx, h, ticket)
	}
	c := &send.Call{Name: h.Name, Owner: h.Owner, Token: h.Token, TTL: sqlstore.RoundUp(max(h.Rest, 0)), Ticket: ticket}
	requests := s.releases
	if h.Token == 0 {
		requests = s.abandons
	}
	if err := requests.Do(ctx, c); err != nil {
		return driver.Released{}, false, err
	}
	if c.Applied {
		c.Row.Token = max(c.Row.Token, h.Token)
		s.line.Freed(h.Name)
		s.sweeper.recordUse()
	} else if h.Kind == driver.Write { // A writer can become a reader at any time, but not the reverse.
		return s.releaseShared(ctx, h, 0)
	}
	return driver.Released{Freed: c.Applied, Token: c.Row.Token, Waiters: c.Waiters}, c.Ticket != ticket, nil
}
