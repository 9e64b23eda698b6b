package kvstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// Inspect implements driver.Store.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		l, err := s.List(ctx, 0)
		return l.Holdings, err
	}
	tx, err := s.view(ctx, Locks, name)
	if err != nil {
		return nil, err
	}
	return s.holdings(tx), nil
}

// List implements driver.Lister.
func (s *Store) List(ctx context.Context, timeout time.Duration) (driver.Listing, error) {
	records, damaged, err := s.list(ctx, Locks, timeout)
	l := driver.Listing{Failures: damaged}
	for _, tx := range records {
		l.Holdings = append(l.Holdings, s.holdings(tx)...)
	}
	return l, err
}

func (s *Store) holdings(tx *state.Tx) (hs []driver.Holding) {
	waiters := len(tx.Tickets)
	if !tx.HasRoom(driver.Request{}) {
		waiters = -1 // others may wait without a ticket
	}
	key := s.backend.Key(Locks, tx.Name)
	for _, e := range tx.AllHolds() {
		h := driver.Holding{
			Name: tx.Name, Key: key, Kind: e.Kind, Owner: e.Owner, Token: e.Token, Left: tx.Left(e.Term),
			Resting: e.Resting, Revoked: e.Revoked, Detached: e.Detached, Foreign: e.Token == 0,
			Waiters: waiters, Permits: e.Permits, Capacity: e.Capacity,
		}
		if h.Foreign {
			h.Client.Label = e.Owner
		} else {
			h.Client, h.Since = tx.ClientOf(e.Owner), tx.Now.ToLocal(e.Since)
		}
		hs = append(hs, h)
	}
	return hs
}

// Tickets implements driver.Store.
func (s *Store) Tickets(ctx context.Context, name string) (ts []driver.Ticket, _ error) {
	tx, err := s.view(ctx, Locks, name)
	if err != nil {
		return nil, err
	}
	for _, t := range tx.Tickets {
		ts = append(ts, driver.Ticket{Kind: t.Kind, Owner: t.Owner, Client: tx.ClientOf(t.Owner), Since: tx.Now.ToLocal(t.Since), Permits: t.Permits})
	}
	return ts, nil
}
