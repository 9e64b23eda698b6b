package drivertest_test

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
)

// blockDefects are defects of a store that reserves token blocks.
var blockDefects = map[string]defect{
	"a resend returns only the last token": {"blocks/resend blocks/ticket", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) {
			if s.counter.Swap(g.Last) == g.Last {
				g.First = g.Last
			}
		})
	}},
	"a refill is a repeated Try": {"blocks/refill blocks/refill-ended", func(s *hookedStore) {
		s.refill = func(ctx context.Context, r driver.Request) (first, last int64, err error) {
			g, err := s.Try(ctx, r)
			return g.First, g.Last, err
		}
	}},
	"reserves only one token of a block": {"blocks/next blocks/inspect blocks/break blocks/released blocks/ticket", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			extra := int64(max(r.Block-1, 0))
			r.Block = 1
			g, err := s.fullStore.Try(ctx, r)
			g.Last += extra
			g.Hold.Token = g.Last
			return g, err
		}
	}},
}
