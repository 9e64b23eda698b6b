package locks

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// BeginWait implements driver.WaitTracker.
func (s *Store) BeginWait(name, owner string) (end func()) {
	return s.waits.Begin(announce.Wait{Name: name, Owner: owner, Since: time.Now()})
}

// countWaiters sets Waiters in the holdings of name, or of all names if it is empty. The number is
// unknown if the table of tickets cannot be read.
func (s *Store) countWaiters(ctx context.Context, name string, holdings []driver.Holding) {
	counts, err := s.backend.CountTickets(ctx, name)
	if err == nil && name != "" {
		var notes map[string]int
		notes, err = s.backend.CountTickets(ctx, sqlstore.NotesName(name))
		maps.Copy(counts, notes)
	}
	for i, h := range holdings {
		holdings[i].Waiters = -1
		if err == nil {
			holdings[i].Waiters = counts[h.Name] + counts[sqlstore.NotesName(h.Name)]
		}
	}
}

// Tickets implements driver.Store.
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	var queue, notes []driver.Ticket
	var holdings []driver.Holding
	err := s.sender.RequestRows(ctx, func(ctx context.Context) (err error) {
		if queue, err = s.listTickets(ctx, name); err == nil {
			notes, err = s.listTickets(ctx, sqlstore.NotesName(name))
		}
		if err == nil && len(queue)+len(notes) > 0 {
			holdings, err = s.holdings(ctx, name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	granted := make(map[string]bool)
	for _, h := range holdings { // A row is deleted only after its grant.
		granted[h.Owner] = true
	}
	slices.SortFunc(notes, func(a, b driver.Ticket) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Owner, b.Owner)) })
	all := slices.DeleteFunc(append(queue, notes...), func(t driver.Ticket) bool { return granted[t.Owner] })
	return all[:min(len(all), driver.MaxTickets)], nil
}

func (s *Store) listTickets(ctx context.Context, name string) (tickets []driver.Ticket, _ error) {
	rows, err := s.backend.ListTickets(ctx, name)
	now := time.Now()
	for _, t := range rows {
		tickets = append(tickets, driver.Ticket{
			Kind: t.Kind, Owner: t.Owner, Client: clientInfo(t.Owner, t.Client), Since: now.Add(-t.Age), Permits: t.Permits,
		})
	}
	return tickets, err
}
