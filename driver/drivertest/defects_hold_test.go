package drivertest_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// holdDefects are defects in the profile, lock names, exclusion, expiry,
// ownership and tokens.
var holdDefects = map[string]defect{
	"profile has an unknown weakness": {"profile/weaknesses", func(s *hookedStore) {
		s.profile = func() driver.Profile {
			p := s.fullStore.Profile()
			p.Weak = append(p.Weak, "does not work on Mondays")
			return p
		}
	}},
	"profile has no unit": {"profile/complete", func(s *hookedStore) {
		s.profile = func() driver.Profile {
			p := s.fullStore.Profile()
			p.Unit = 0
			return p
		}
	}},
	"profile changes": {"profile/constant", func(s *hookedStore) {
		s.profile = func() driver.Profile {
			p := s.fullStore.Profile()
			p.MaxTTL = time.Hour + time.Duration(s.counter.Add(1))
			return p
		}
	}},

	"folds names to lower case": {"names/distinct", func(s *hookedStore) { s.alterName(strings.ToLower) }},
	"trims names":               {"names/distinct", func(s *hookedStore) { s.alterName(strings.TrimSpace) }},
	"truncates names": {"names/whole", func(s *hookedStore) {
		s.alterName(func(name string) string { return name[:min(len(name), 1023)] })
	}},

	"two owners at once": {"exclusion/one-owner exclusion/counter", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			if h := s.holding(ctx, r.Name); h.Owner != r.Owner && !h.Resting {
				_ = s.fullStore.Break(ctx, r.Name, h.Owner, h.Token, true)
			}
			return s.fullStore.Try(ctx, r)
		}
	}},
	"Try is not atomic": {"exclusion/race", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			h := s.holding(ctx, r.Name)
			<-time.After(time.Millisecond)
			if cur := s.holding(ctx, r.Name); h.Owner == "" && cur.Owner != "" {
				return driver.Grant{Hold: driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: cur.Token}}, nil
			}
			return s.fullStore.Try(ctx, r)
		}
	}},
	"Try blocks for the lock": {"exclusion/one-owner", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			for {
				g, err := s.fullStore.Try(ctx, r)
				var b *driver.Busy
				if !errors.As(err, &b) || s.fullStore.Wait(ctx, r, b) != nil {
					return g, err
				}
			}
		}
	}},
	"keeps a released lock": {"exclusion/released", func(s *hookedStore) {
		s.alterRelease(func(h *driver.Hold) { h.Rest = max(h.Rest, time.Second) })
	}},
	"Busy has the wrong owner": {"exclusion/busy", func(s *hookedStore) {
		s.alterBusy(func(b *driver.Busy) { b.Owner = "somebody" })
	}},

	"Busy.Left is halved": {"expiry/left", func(s *hookedStore) {
		s.alterBusy(func(b *driver.Busy) { b.Left /= 2 })
	}},
	"Busy.Left does not shrink": {"expiry/left", func(s *hookedStore) {
		s.alterBusy(func(b *driver.Busy) { b.Left = 60 * time.Second })
	}},
	"expires early": {"expiry/ends", func(s *hookedStore) { s.alterRequest(func(r *driver.Request) { r.TTL /= 2 }) }},
	"expires late":  {"expiry/ends", func(s *hookedStore) { s.alterRequest(func(r *driver.Request) { r.TTL += time.Second }) }},
	"Validity is too long": {"expiry/validity", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { g.Validity.TTL += time.Second })
	}},
	"Sent is zero": {"expiry/validity", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { g.Validity.Sent = time.Time{} })
	}},
	"Renew shortens": {"expiry/renew-keeps", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			if cur := s.holding(ctx, h.Name); cur.Owner == h.Owner && cur.Left > h.TTL && !cur.Resting {
				_, _ = s.fullStore.Release(ctx, driver.Hold{Name: h.Name, Owner: h.Owner})
				return s.reacquire(ctx, h)
			}
			return s.renewOne(ctx, h)
		}
	}},
	"Renew does nothing": {"expiry/renew-raises expiry/renewed", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			requested := h.TTL
			h.TTL = 1
			v, err := s.renewOne(ctx, h)
			v.TTL = max(v.TTL, requested)
			return v, err
		}
	}},
	"a repeated Try shortens": {"expiry/try-keeps", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			if cur := s.holding(ctx, r.Name); cur.Owner == r.Owner && cur.Left > r.TTL && !cur.Resting {
				_, _ = s.fullStore.Release(ctx, driver.Hold{Name: r.Name, Owner: r.Owner})
			}
			return s.fullStore.Try(ctx, r)
		}
	}},
	"a repeated Try does not raise the TTL": {"expiry/try-raises", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			if cur := s.holding(ctx, r.Name); cur.Owner == r.Owner {
				r.TTL = time.Millisecond
			}
			return s.fullStore.Try(ctx, r)
		}
	}},
	"Renew recreates a missing hold": {"expiry/late-renew ownership/renew-nothing", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			if v, err := s.renewOne(ctx, h); !errors.Is(err, driver.ErrGone) {
				return v, err
			}
			return s.reacquire(ctx, h)
		}
	}},
	"Release of an expired hold frees the next hold": {"expiry/late-release", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); cur.Token > h.Token && h.Token > 0 {
				_ = s.fullStore.Break(ctx, h.Name, cur.Owner, cur.Token, true)
			}
			return s.fullStore.Release(ctx, h)
		}
	}},

	"Release ignores the owner": {"ownership/release ownership/release-late ownership/release-rest", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); !cur.Resting && cur.Owner != "" {
				h.Owner = cur.Owner
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"Release compares tokens only": {"ownership/release", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); !cur.Resting && cur.Token == h.Token {
				h.Owner = cur.Owner
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"Release ignores the name": {"ownership/apart", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			all, _ := s.fullStore.Inspect(ctx, "")
			for _, x := range all {
				if x.Owner == h.Owner {
					h.Name = x.Name
				}
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"Release of a free lock leaves a tombstone": {"ownership/release-nothing", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if s.holding(ctx, h.Name).Owner == "" && h.Rest > 0 {
				_, _ = s.reacquire(ctx, h)
				_, err := s.fullStore.Release(ctx, h)
				return driver.Released{}, err
			}
			return s.fullStore.Release(ctx, h)
		}
	}},
	"Renew ignores the owner": {"ownership/renew expiry/late-renew-retaken", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			if cur := s.holding(ctx, h.Name); !cur.Resting && cur.Owner != "" {
				h.Owner = cur.Owner
			}
			return s.renewOne(ctx, h)
		}
	}},
	"Release needs a token": {"ownership/release-unknown cancelling/midway", func(s *hookedStore) {
		s.alterRelease(func(h *driver.Hold) {
			if h.Token == 0 {
				h.Owner = "nobody"
			}
		})
	}},
	"Release always reports Freed": {"ownership/release-answer", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			rel, err := s.fullStore.Release(ctx, h)
			rel.Freed = true
			return rel, err
		}
	}},
	"Release returns the caller's token": {"ownership/release-answer", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			rel, err := s.fullStore.Release(ctx, h)
			rel.Token = h.Token
			return rel, err
		}
	}},

	"token is constant": {"fencing/grows fencing/rest fencing/break", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { g.Hold.Token, g.First, g.Last = 7, 7, 7 })
	}},
	"tokens decrease": {"fencing/grows", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) {
			g.First = 1_000_000 - g.First
			g.Hold.Token, g.Last = g.First, g.First
		})
	}},
	"tokens restart after expiry": {"fencing/expiry", func(s *hookedStore) {
		s.alterGrant(func(r driver.Request, g *driver.Grant) {
			if r.TTL > time.Second {
				g.First, g.Last, g.Hold.Token = 1, 1, 1
			}
		})
	}},
	"ignores the floor": {"fencing/floor", func(s *hookedStore) { s.alterRequest(func(r *driver.Request) { r.Floor = 0 }) }},
	"the floor applies to one grant only": {"fencing/floor", func(s *hookedStore) {
		s.alterGrant(func(r driver.Request, g *driver.Grant) {
			if r.Floor < 1_000_000 && g.First > 1_000_000 {
				g.First -= 1_000_000
				g.Hold.Token, g.Last = g.First, g.First
			}
		})
	}},
	"a repeated Try has a new token": {"fencing/same-owner", func(s *hookedStore) {
		var n atomic.Int64
		s.alterGrant(func(_ driver.Request, g *driver.Grant) {
			g.First = 1000*g.First + n.Add(1)
			g.Hold.Token, g.Last = g.First, g.First
		})
	}},
	"a repeated Try is Busy": {"fencing/same-owner", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			if h := s.holding(ctx, r.Name); h.Owner == r.Owner {
				return driver.Grant{}, &driver.Busy{Owner: h.Owner, Kind: h.Kind, Left: h.Left}
			}
			return s.fullStore.Try(ctx, r)
		}
	}},
	"reserves tokens that were not requested": {"fencing/block", func(s *hookedStore) {
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { g.Last = g.First + 9 })
	}},
}
