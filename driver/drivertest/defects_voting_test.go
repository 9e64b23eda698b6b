package drivertest_test

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// votingDefects are defects in the methods of a quorum node.
var votingDefects = map[string]defect{
	"proposal gets another token": {"voting/exact", func(s *hookedStore) {
		s.alterProposal(func(p *driver.Proposal) { p.Token++ })
	}},
	"proposal with an old token is granted": {"voting/outdated voting/raise voting/floor", func(s *hookedStore) {
		s.alterProposal(func(p *driver.Proposal) { p.Repair = true })
	}},
	"repeated proposal reports the requested TTL": {"voting/again", func(s *hookedStore) {
		s.propose = func(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
			g, err := s.fullStore.Propose(ctx, p)
			g.Validity.TTL = p.TTL
			return g, err
		}
	}},
	"Busy omits the latest token": {"voting/busy", func(s *hookedStore) {
		s.propose = func(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
			g, err := s.fullStore.Propose(ctx, p)
			if b, ok := errors.AsType[*driver.Busy](err); ok {
				b.Token = 0
			}
			return g, err
		}
	}},
	"late proposal is granted": {"voting/too-late", func(s *hookedStore) {
		s.alterProposal(func(p *driver.Proposal) { p.NotAfter = time.Time{} })
	}},
	"repair needs a new token": {"voting/repair", func(s *hookedStore) {
		s.alterProposal(func(p *driver.Proposal) { p.Repair = false })
	}},
	"repair evicts the holder": {"voting/repair-busy", func(s *hookedStore) {
		s.propose = func(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
			if h := s.holding(ctx, p.Name); p.Repair && h.Owner != p.Owner {
				_ = s.fullStore.Break(ctx, p.Name, h.Owner, h.Token, true)
			}
			return s.fullStore.Propose(ctx, p)
		}
	}},
	"Standing omits Mark": {"voting/mark", func(s *hookedStore) {
		s.alterStanding = func(s *driver.Standing) { s.Mark = 0 }
	}},
	"votes in quarantine": {"voting/quarantine voting/forgets", func(s *hookedStore) {
		s.propose = func(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
			standing, _ := s.fullStore.Standing(ctx)
			_ = s.fullStore.Admit(ctx, standing.Run, 0)
			return s.fullStore.Propose(ctx, p)
		}
	}},
	"Standing omits Due": {"voting/due", func(s *hookedStore) {
		s.alterStanding = func(s *driver.Standing) { s.Due = time.Time{} }
	}},
	"refuses renewals in quarantine": {"voting/survivors", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			if standing, _ := s.fullStore.Standing(ctx); !standing.Voting {
				return driver.Validity{}, driver.ErrGone
			}
			return s.renewOne(ctx, h)
		}
	}},
	"Admit ignores the floor": {"voting/floor", func(s *hookedStore) {
		s.admit = func(ctx context.Context, run string, _ int64) error { return s.fullStore.Admit(ctx, run, 0) }
	}},
}
