package drivertest_test

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// sharingDefects are defects of a store with read-write locks.
var sharingDefects = map[string]defect{
	"readers without writers": {"profile/kinds", func(s *hookedStore) {
		s.profile = func() driver.Profile {
			p := s.fullStore.Profile()
			p.Kinds = []driver.Kind{driver.Read}
			return p
		}
	}},
	"readers exclude each other": {"sharing/readers sharing/order sharing/watched sharing/inspection", func(s *hookedStore) {
		s.alterKind(driver.Read, driver.Write)
	}},
	"writers are readers": {"sharing/exclusive sharing/race sharing/writer-waits", func(s *hookedStore) {
		s.alterKind(driver.Write, driver.Read)
	}},
	"a mutex ignores readers": {"sharing/readers sharing/race", func(s *hookedStore) { s.alterKind(driver.Mutex, driver.Read) }},
	"readers share a token": {"sharing/tokens", func(s *hookedStore) {
		s.alterGrant(func(r driver.Request, g *driver.Grant) { g.First = s.holding(context.Background(), r.Name).Token })
	}},
	"a renewal prolongs every reader": {"sharing/expiry", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			s.forEachHold(ctx, h, func(x driver.Hold) { _, _ = s.renewOne(ctx, x) })
			return s.renewOne(ctx, h)
		}
	}},
	"a release removes every reader": {"sharing/longest sharing/duplicates downgrading/shares", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			defer s.forEachHold(ctx, h, func(x driver.Hold) { _, _ = s.fullStore.Release(ctx, x) })
			return s.fullStore.Release(ctx, h)
		}
	}},
	"readers are not renewed": {"sharing/renewal", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			if h.Kind == driver.Read {
				h.TTL = time.Millisecond
			}
			return s.renewOne(ctx, h)
		}
	}},
	"readers ignore NotAfter": {"sharing/too-late", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) {
			if r.Kind == driver.Read {
				r.NotAfter = time.Time{}
			}
		})
	}},
	"a writer's ticket stays": {"sharing/writer-leaves", func(s *hookedStore) {
		s.alterRelease(func(h *driver.Hold) {
			if h.Token == 0 {
				h.Owner = ""
			}
		})
	}},
	"Break revokes every reader": {"sharing/break", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, now bool) error {
			err := s.fullStore.Break(ctx, name, owner, token, now)
			if err == nil {
				s.forEachHold(ctx, driver.Hold{Name: name}, func(x driver.Hold) { _ = s.fullStore.Break(ctx, name, x.Owner, x.Token, now) })
			}
			return err
		}
	}},
	"Downgrade does nothing": {"downgrading/shares downgrading/queue downgrading/revoked", func(s *hookedStore) {
		s.downgrade = func(context.Context, driver.Hold) error { return nil }
	}},
	"Downgrade releases and acquires": {"downgrading/queue downgrading/expiry downgrading/late", func(s *hookedStore) {
		s.downgrade = func(ctx context.Context, h driver.Hold) error {
			_, _ = s.fullStore.Release(ctx, h)
			h.Kind, h.TTL = driver.Read, time.Minute
			_, err := s.reacquire(ctx, h)
			return err
		}
	}},
	"a late Try upgrades again": {"downgrading/duplicates", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) {
			if h := s.holding(context.Background(), r.Name); h.Owner == r.Owner && h.Kind != r.Kind {
				_, _ = s.fullStore.Release(context.Background(), driver.Hold{Name: r.Name, Owner: r.Owner})
			}
		})
	}},
	"lists the tickets backward": {"tickets/order", func(s *hookedStore) {
		s.tickets = func(ctx context.Context, name string) ([]driver.Ticket, error) {
			ts, err := s.fullStore.Tickets(ctx, name)
			slices.Reverse(ts)
			return ts, err
		}
	}},
	"tickets outlive their TTL": {"tickets/expiry", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) { r.TTL = time.Minute })
	}},
}

// alterKind makes the store treat one kind as another.
func (s *hookedStore) alterKind(from, to driver.Kind) {
	s.alterRequest(func(r *driver.Request) {
		if r.Kind == from {
			r.Kind = to
		}
	})
}

// forEachHold calls f with a copy of h for each owner that holds h's lock.
func (s *hookedStore) forEachHold(ctx context.Context, h driver.Hold, f func(driver.Hold)) {
	hs, _ := s.fullStore.Inspect(ctx, h.Name)
	for _, x := range hs {
		h.Owner, h.Token = x.Owner, x.Token
		f(h)
	}
}
