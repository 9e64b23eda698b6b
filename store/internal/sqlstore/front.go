package sqlstore

import (
	"context"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
)

// readFronts returns the first tickets of each name. They include the first one that holds back
// readers, however many readers precede it.
func readFronts(ctx context.Context, b Queue, names []string) (map[string][]Ticket, error) {
	fronts := make(map[string][]Ticket)
	add := func(tickets []Ticket, err error) error {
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
		if len(front) == FrontSize && firstExclusive(front) == 0 {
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

// firstExclusive returns the arrival of the first ticket that holds back readers, or 0.
func firstExclusive(front []Ticket) int64 {
	if i := slices.IndexFunc(front, func(t Ticket) bool { return t.Kind != driver.Read }); i >= 0 {
		return front[i].Arrival
	}
	return 0
}
