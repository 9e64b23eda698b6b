package drivertest_test

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// permitDefects are defects of a store with semaphores.
var permitDefects = map[string]defect{
	"counts holds instead of permits": {"permits/limit permits/race permits/all-fit permit_queue/no-passing", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) { r.Permits = 1 })
	}},
	"one hold takes every permit": {"permits/all-fit permit_queue/order permit_queue/watched permit_queue/any-holder", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) { r.Permits = r.Capacity })
	}},
	"stores the capacity in a byte": {"permits/largest", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) { r.Capacity %= 256 })
	}},
	"permits share a token": {"permits/tokens", func(s *hookedStore) {
		s.alterGrant(func(r driver.Request, g *driver.Grant) { g.First = s.holding(context.Background(), r.Name).Token })
	}},
	"a renewal prolongs every permit": {"permits/expiry", sharingDefects["a renewal prolongs every reader"].inject},
	"a release returns every permit":  {"permits/longest permits/duplicates", sharingDefects["a release removes every reader"].inject},
	"Break revokes every permit":      {"permits/break", sharingDefects["Break revokes every reader"].inject},
	"a large ticket stays":            {"permit_queue/ticket-leaves", sharingDefects["a writer's ticket stays"].inject},
	"a repeated request takes more permits": {"permits/duplicates", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) {
			hs, _ := s.fullStore.Inspect(context.Background(), r.Name)
			if slices.ContainsFunc(hs, func(h driver.Holding) bool { return h.Owner == r.Owner }) {
				extra := *r
				extra.Owner += "0"
				_, _ = s.fullStore.Try(context.Background(), extra)
			}
		})
	}},
	"permits ignore NotAfter": {"permits/too-late", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) { r.NotAfter = time.Time{} })
	}},
	"the first capacity wins": {"permits/capacity", func(s *hookedStore) {
		s.alterPermits(func(r *driver.Request) {
			if h := s.holding(context.Background(), r.Name); h.Capacity > 0 {
				r.Capacity = h.Capacity
			}
		})
	}},
	"another kind is only busy": {"permits/kinds", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			g, err := s.fullStore.Try(ctx, r)
			if e, ok := errors.AsType[*driver.KindError](err); ok {
				err = &driver.Busy{Kind: e.InUse, Left: time.Second}
			}
			return g, err
		}
	}},
	"Inspect omits the permits": {"permits/inspection", func(s *hookedStore) {
		s.inspect = func(ctx context.Context, name string) ([]driver.Holding, error) {
			hs, err := s.fullStore.Inspect(ctx, name)
			for i := range hs {
				hs[i].Permits = 0
			}
			return hs, err
		}
	}},
	"lists the permit tickets backward": {"permit_queue/tickets", sharingDefects["lists the tickets backward"].inject},
}

// alterPermits modifies each request of kind Permit.
func (s *hookedStore) alterPermits(f func(*driver.Request)) {
	s.alterRequest(func(r *driver.Request) {
		if r.Kind == driver.Permit {
			f(r)
		}
	})
}
