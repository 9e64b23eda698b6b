package drivertest_test

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// stateDefects are defects in tombstones, Break, Inspect and Diagnose.
var stateDefects = map[string]defect{
	"ignores Rest": {"resting/keeps", func(s *hookedStore) { s.alterRelease(func(h *driver.Hold) { h.Rest = 0 }) }},
	"tombstone lasts too long": {"resting/ends", func(s *hookedStore) {
		s.alterRelease(func(h *driver.Hold) {
			if h.Rest > 0 {
				h.Rest += time.Second
			}
		})
	}},
	"caps Rest at the remaining TTL": {"resting/rest-counts", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); cur.Owner == h.Owner {
				h.Rest = min(h.Rest, cur.Left)
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"raises Rest to the remaining TTL": {"resting/rest-counts", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); cur.Owner == h.Owner && h.Rest > 0 {
				h.Rest = max(h.Rest, cur.Left)
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"keeps a live hold instead of a tombstone": {"resting/renew", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if h.Rest > 0 && s.holding(ctx, h.Name).Owner == h.Owner {
				return driver.Released{Freed: true}, nil
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"a second Release removes a tombstone": {"resting/release retries/rest", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); cur.Resting && cur.Owner == h.Owner {
				_ = s.fullStore.Break(ctx, h.Name, cur.Owner, cur.Token, true)
			}
			return s.fullStore.Release(ctx, h)
		}
	}},

	"Break ignores owner and token": {"breaking/compares breaking/late retries/break-now", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, _ string, _ int64, now bool) error {
			h := s.holding(ctx, name)
			return s.fullStore.Break(ctx, name, h.Owner, h.Token, now)
		}
	}},
	"Break compares owners only": {"breaking/compares", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, _ int64, now bool) error {
			return s.fullStore.Break(ctx, name, owner, s.holding(ctx, name).Token, now)
		}
	}},
	"Break always reports success": {"breaking/nothing breaking/late", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, now bool) error {
			_ = s.fullStore.Break(ctx, name, owner, token, now)
			return nil
		}
	}},
	"Break of a revoked hold does nothing": {"breaking/revoked-now", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, now bool) error {
			if h := s.holding(ctx, name); h.Revoked && h.Owner == owner {
				return nil
			}
			return s.fullStore.Break(ctx, name, owner, token, now)
		}
	}},
	"Break gives the hold a new TTL": {"breaking/ttl breaking/revokes", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, now bool) error {
			_, _ = s.renewOne(ctx, driver.Hold{Name: name, Owner: owner, TTL: time.Minute})
			return s.fullStore.Break(ctx, name, owner, token, now)
		}
	}},
	"Break always frees the lock": {"breaking/revokes", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, _ bool) error {
			return s.fullStore.Break(ctx, name, owner, token, true)
		}
	}},
	"Break ignores now": {"breaking/now", func(s *hookedStore) {
		s.breakHold = func(ctx context.Context, name, owner string, token int64, _ bool) error {
			return s.fullStore.Break(ctx, name, owner, token, false)
		}
	}},
	"Renew returns ErrGone for a revoked hold": {"breaking/revokes", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			v, err := s.renewOne(ctx, h)
			if errors.Is(err, driver.ErrRevoked) {
				err = driver.ErrGone
			}
			return v, err
		}
	}},
	"Release of a revoked hold does nothing": {"breaking/release breaking/rest", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if s.holding(ctx, h.Name).Revoked {
				return driver.Released{}, nil
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"Try undoes a Break": {"breaking/try retries/break", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			if h := s.holding(ctx, r.Name); h.Revoked && h.Owner == r.Owner {
				_ = s.fullStore.Break(ctx, r.Name, h.Owner, h.Token, true)
			}
			return s.fullStore.Try(ctx, r)
		}
	}},

	"Inspect shows wrong tokens": {"inspection/hold", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Token++ })
	}},
	"Inspect shows the full TTL": {"inspection/time", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Left = time.Minute })
	}},
	"Inspect shows the current time as Since": {"inspection/time", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Since = time.Now() })
	}},
	"Inspect shows the wrong client": {"inspection/client", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Client.ID = "me" })
	}},
	"Inspect hides that a hold is revoked": {"inspection/break", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Revoked = false })
	}},
	"Inspect shows a hold for a free lock": {"inspection/live", func(s *hookedStore) {
		s.inspect = func(ctx context.Context, name string) ([]driver.Holding, error) {
			hs, err := s.fullStore.Inspect(ctx, name)
			if err == nil && len(hs) == 0 {
				hs = []driver.Holding{{Name: name}}
			}
			return hs, err
		}
	}},
	"Inspect does not sort": {"inspection/all", func(s *hookedStore) {
		s.inspect = func(ctx context.Context, name string) ([]driver.Holding, error) {
			hs, err := s.fullStore.Inspect(ctx, name)
			slices.Reverse(hs)
			return hs, err
		}
	}},
	"Inspect hides tombstones": {"inspection/rest", func(s *hookedStore) {
		s.inspect = func(ctx context.Context, name string) ([]driver.Holding, error) {
			hs, err := s.fullStore.Inspect(ctx, name)
			return slices.DeleteFunc(hs, func(h driver.Holding) bool { return h.Resting }), err
		}
	}},
	"Inspect counts no waiters": {"inspection/waiters", func(s *hookedStore) {
		s.alterHolding(func(h *driver.Holding) { h.Waiters = 0 })
	}},

	"Diagnose warns without a remedy": {"diagnosis/words", func(s *hookedStore) {
		s.alterFinding = func(f *driver.Finding) { f.Severity, f.Risk = driver.Warning, "Something may happen." }
	}},
	"Diagnose frees held locks": {"diagnosis/idle", func(s *hookedStore) {
		s.alterFinding = func(*driver.Finding) {
			ctx := context.Background()
			hs, _ := s.fullStore.Inspect(ctx, "")
			for _, h := range hs {
				_ = s.fullStore.Break(ctx, h.Name, h.Owner, h.Token, true)
			}
		}
	}},
}
