package queue

import (
	"context"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// ReadFronts returns the first tickets of each name. They include the first one that holds back
// readers, however many readers precede it.
func ReadFronts(ctx context.Context, b sqlstore.Queue, names []string) (map[string][]sqlstore.Ticket, error) {
	fronts := make(map[string][]sqlstore.Ticket)
	add := func(tickets []sqlstore.Ticket, err error) error {
		for _, t := range tickets {
			fronts[t.Name] = append(fronts[t.Name], t)
		}
		return err
	}
	if err := add(b.Front(ctx, names)); err != nil {
		return nil, err
	}
	var long []string
	for name, front := range fronts {
		if len(front) == sqlstore.FrontSize && FirstExclusive(front) == 0 {
			long = append(long, name)
		}
	}
	if long != nil {
		if err := add(b.FirstExclusive(ctx, long)); err != nil {
			return nil, err
		}
	}
	return fronts, nil
}

// FirstExclusive returns the arrival of the first ticket that holds back readers, or 0.
func FirstExclusive(front []sqlstore.Ticket) int64 {
	if i := slices.IndexFunc(front, func(t sqlstore.Ticket) bool { return t.Kind != driver.Read }); i >= 0 {
		return front[i].Arrival
	}
	return 0
}
