package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// Attach implements driver.Host. Each grant stores the client's description as a query
// string, which is ASCII and so valid in a database of any encoding.
func (s *Store) Attach(info driver.ClientInfo, _ func(driver.Event)) {
	s.client = url.Values{
		"host": {info.Host}, "pid": {strconv.Itoa(info.PID)}, "program": {info.Program},
		"label": {info.Label}, "started": {strconv.FormatInt(info.Started.UnixMilli(), 10)},
	}.Encode()
}

// clientInfo returns as much of the holder's description as is readable.
func (r Row) clientInfo() (info driver.ClientInfo) {
	v, _ := url.ParseQuery(r.Client)
	if !v.Has("pid") {
		return info
	}
	info.ID, _, _ = strings.Cut(r.Owner, ":")
	info.Host, info.Program, info.Label = v.Get("host"), v.Get("program"), v.Get("label")
	info.PID, _ = strconv.Atoi(v.Get("pid"))
	if ms, err := strconv.ParseInt(v.Get("started"), 10, 64); err == nil {
		info.Started = time.UnixMilli(ms)
	}
	return info
}

// requestRows calls f unless the tables are missing, and again after a conflict.
func (s *Store) requestRows(ctx context.Context, f func(context.Context) error) error {
	for failures := 1; ; failures++ {
		err := s.request(ctx, func(ctx context.Context) error {
			return ignoreNoTable(s.withTables(ctx, false, func() error { return f(ctx) }))
		})
		if !errors.Is(err, ErrConflict) {
			return err
		}
		if backoff.Sleep(ctx, backoff.Delay(failures)); ctx.Err() != nil {
			return err
		}
	}
}

// Inspect implements driver.Inspector. The list of all holds is complete. Only fair
// waiters can be counted, so the number of waiters is unknown if there is no ticket.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	var rows []Row
	var tickets map[string]int
	err := s.requestRows(ctx, func(ctx context.Context) (err error) {
		if rows, err = s.backend.Inspect(ctx, name); err == nil && len(rows) > 0 {
			tickets, _ = s.backend.CountTickets(ctx, name) // The number may stay unknown.
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	now := time.Now()
	slices.SortFunc(rows, func(a, b Row) int { return strings.Compare(a.Name, b.Name) })
	var holdings []driver.Holding
	for _, r := range rows {
		if r.live() {
			holdings = append(holdings, driver.Holding{
				Name: r.Name, Kind: driver.Mutex, Owner: r.Owner, Client: r.clientInfo(), Token: r.Token,
				Since: now.Add(-r.Age), Left: r.Left, Resting: r.State == Resting, Revoked: r.State == Revoked,
				Waiters: cmp.Or(tickets[r.Name], -1),
			})
		}
	}
	return holdings, nil
}

// Break implements driver.Breaker. The holder finds out at its next renewal.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	found := false
	err := s.requestRows(ctx, func(ctx context.Context) (err error) {
		found, err = s.backend.Break(ctx, name, owner, token, now)
		return err
	})
	if err == nil && !found {
		return driver.ErrGone
	}
	return err
}
