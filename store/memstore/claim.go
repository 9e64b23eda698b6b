package memstore

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// claimMargin is how long a claim outlasts the hold that its waiter found.
const claimMargin = 2 * time.Second

// claim is a quorum node's copy of a driver.Claim. A nil *claim has no effect.
type claim struct {
	driver.Claim
	owner   string
	expires time.Time
}

// precedes reports whether c is live and its waiter came before that of p.
func (c *claim) precedes(p driver.Proposal, now time.Time) bool {
	return c != nil && now.Before(c.expires) && (p.Claim.Window == 0 || c.Rank < p.Claim.Rank)
}

// recordClaim keeps the claim of a proposal that was refused with b, if it is the earliest.
func (l *lock) recordClaim(p driver.Proposal, b *driver.Busy, now time.Time) {
	if p.Claim.Window > 0 && p.Claim.Rank < b.Token && !l.claim.precedes(p, now) {
		l.claim = &claim{p.Claim, p.Owner, now.Add(b.Left + claimMargin)}
	}
}

// reserve starts the window of the claim, unless it has started, and returns the refusal.
func (l *lock) reserve(token int64, now time.Time) *driver.Busy {
	left := min(l.claim.expires.Sub(now), l.claim.Window)
	l.claim.expires = now.Add(left)
	return &driver.Busy{Owner: l.claim.owner, Kind: driver.Mutex, Left: left, Reserved: true, Token: token, Seen: l.version}
}

// Withdraw implements driver.Proposer.
func (c *store) Withdraw(ctx context.Context, name, client string, rank int64) error {
	return c.do(ctx, func(s *Server, now time.Time) error {
		l := s.lookup(name, now)
		if l.claim != nil && l.claim.Rank == rank && strings.HasPrefix(l.claim.owner, client+":") {
			l.claim = nil
		}
		return nil
	})
}
