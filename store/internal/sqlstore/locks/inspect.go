package locks

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Attach implements driver.Store. Each grant stores the client's description as a query
// string, which is ASCII and so valid in a database of any encoding.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.notify = notify
	s.sender.Client = url.Values{
		"host": {info.Host}, "pid": {strconv.Itoa(info.PID)}, "program": {info.Program},
		"label": {info.Label}, "started": {strconv.FormatInt(info.Started.UnixMilli(), 10)},
	}.Encode()
}

// clientInfo returns as much of a stored description as is readable.
func clientInfo(owner, description string) (info driver.ClientInfo) {
	v, _ := url.ParseQuery(description)
	if !v.Has("pid") {
		return info
	}
	info.ID = ownerid.Client(owner)
	info.Host, info.Program, info.Label = v.Get("host"), v.Get("program"), v.Get("label")
	info.PID, _ = strconv.Atoi(v.Get("pid"))
	if ms, err := strconv.ParseInt(v.Get("started"), 10, 64); err == nil {
		info.Started = time.UnixMilli(ms)
	}
	return info
}

// Inspect implements driver.Store. The list of all holds is complete.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	var holdings []driver.Holding
	err := s.sender.RequestRows(ctx, func(ctx context.Context) (err error) {
		if holdings, err = s.holdings(ctx, name); len(holdings) > 0 {
			s.countWaiters(ctx, name, holdings)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(holdings, func(a, b driver.Holding) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.Token, b.Token))
	})
	return holdings, nil
}

// holdings returns the holds of name, with the shared holds in place of each cover.
func (s *Store) holdings(ctx context.Context, name string) (holdings []driver.Holding, err error) {
	rows, err := s.backend.Inspect(ctx, name)
	if err != nil {
		return nil, err
	}
	now, covers := time.Now(), make(map[string]sqlstore.Row)
	for _, r := range rows {
		if r.State == sqlstore.Shared {
			covers[r.Name] = r
		} else if r.Live() {
			r.Write = strings.HasPrefix(r.Client, sqlstore.WritePrefix)
			holdings = append(holdings, holding(r, r.Kind(), now))
		}
	}
	if len(covers) == 0 {
		return holdings, nil
	}
	if rows, err = s.backend.InspectShared(ctx, name); sqlstore.IgnoreNoTable(err) != nil {
		return nil, err
	}
	now = time.Now()
	for _, r := range rows {
		// The name may have changed its kind between the two reads.
		if cover, ok := covers[r.Name]; ok && r.Live() && (r.Permits > 0) == (cover.Capacity() > 0) {
			h := holding(r, cover.Kind(), now)
			h.Permits, h.Capacity = r.Permits, cover.Capacity()
			holdings = append(holdings, h)
		}
	}
	return holdings, nil
}

func holding(r sqlstore.Row, kind driver.Kind, now time.Time) driver.Holding {
	return driver.Holding{
		Name: r.Name, Kind: kind, Owner: r.Owner, Client: clientInfo(r.Owner, r.Client), Token: r.Token,
		Since: now.Add(-r.Age), Left: r.Left, Resting: r.State == sqlstore.Resting, Revoked: r.State == sqlstore.Revoked,
		Detached: strings.HasPrefix(r.Client, detachedPrefix),
	}
}

// Break implements driver.Store. The holder finds out at its next renewal.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	found := false
	err := s.sender.RequestRows(ctx, func(ctx context.Context) (err error) {
		if now {
			err = s.failover.MarkRemoval(ctx, name, owner)
		}
		if err == nil {
			found, err = s.backend.Break(ctx, name, owner, token, now)
		}
		return err
	})
	if err == nil && !found {
		found, err = s.breakShared(ctx, driver.Hold{Name: name, Owner: owner, Token: token}, now)
	}
	if err == nil && !found {
		return driver.ErrGone
	}
	return err
}

// countWaiters sets Waiters in the holdings of name, or of all names if it is empty. The number is
// unknown if the table of tickets cannot be read.
func (s *Store) countWaiters(ctx context.Context, name string, holdings []driver.Holding) {
	counts, err := s.backend.CountTickets(ctx, name)
	notes := counts
	if err == nil && name != "" {
		notes, err = s.backend.CountTickets(ctx, sqlstore.NotesName(name))
	}
	for i, h := range holdings {
		holdings[i].Waiters = -1
		if err == nil {
			holdings[i].Waiters = counts[h.Name] + notes[sqlstore.NotesName(h.Name)]
		}
	}
}

// Tickets implements driver.Store.
func (s *Store) Tickets(ctx context.Context, name string) (tickets []driver.Ticket, err error) {
	var rows, notes []sqlstore.Ticket
	err = s.sender.RequestRows(ctx, func(ctx context.Context) (err error) {
		if rows, err = s.backend.ListTickets(ctx, name); err == nil {
			notes, err = s.backend.ListTickets(ctx, sqlstore.NotesName(name))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	now := time.Now()
	for _, t := range append(rows, notes...) {
		tickets = append(tickets, driver.Ticket{
			Kind: t.Kind, Owner: t.Owner, Client: clientInfo(t.Owner, t.Client), Since: now.Add(-t.Age), Permits: t.Permits,
		})
	}
	return tickets[:min(len(tickets), driver.MaxTickets)], nil
}
