package quorum

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

var _ driver.Lister = (*Store)(nil)

// maxListTime limits a whole list, because the nodes continue after the caller has left.
const maxListTime = time.Minute

// List implements driver.Lister. It treats unreachable nodes as Inspect does.
func (s *Store) List(ctx context.Context, timeout time.Duration) (list driver.Listing, err error) {
	if err := s.beginCall(); err != nil {
		return list, err
	}
	defer s.endCall()
	ctx, cancel := lockerr.Limit{Duration: max(timeout, maxListTime), Setting: "the limit for a whole list"}.Context(ctx)
	defer cancel()
	lists, errs := queryAll(ctx, s, func(ctx context.Context, n *node) (driver.Listing, error) { return n.list(ctx, timeout) })
	holdings := make([][]driver.Holding, len(lists))
	for i, l := range lists {
		holdings[i], list.Omitted = l.Holdings, max(list.Omitted, l.Omitted)
	}
	found, err := s.majorityHoldings(holdings, errs)
	list.Holdings = firstOfEachLock(found)
	return list, err
}

// list returns the holds on n.
func (n *node) list(ctx context.Context, timeout time.Duration) (driver.Listing, error) {
	if lister, ok := n.voter.(driver.Lister); ok {
		list, err := lister.List(ctx, timeout)
		if len(list.Failures) > 0 {
			err = list.Failures[0]
		}
		return list, err
	}
	var list driver.Listing
	err := lockerr.Request(timeout).Do(ctx, func(ctx context.Context) (err error) {
		list.Holdings, err = n.Inspect(ctx, "")
		return err
	})
	return list, err
}
