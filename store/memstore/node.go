package memstore

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// node is a Server's state as a quorum node; see driver.Proposer. A new node votes
// immediately, because it has no earlier votes that it could have lost.
type node struct {
	driver.Standing
	floor int64
}

// runs generates run IDs for all servers in this process.
var runs atomic.Int64

func newNode() node {
	return node{Run: strconv.FormatInt(runs.Add(1), 10), Voting: true, New: true, Unused: true}
}

// Restart simulates a restart that keeps the data, for tests of quorums. The server
// starts a new run in quarantine.
func (s *Server) Restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node.Run = newNode().Run
	s.node.Voting, s.node.Due = false, time.Time{}
}

// Forget simulates a restart that loses all holds, tickets, tokens and values, for tests.
func (s *Server) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.locks {
		s.wake(l)
		for len(l.queue.tickets) > 0 {
			l.dequeue(l.queue.tickets[0].request.Owner)
		}
	}
	clear(s.locks)
	clear(s.values.all)
	s.purgedToken = 0
	s.node = newNode()
	s.node.Voting = false
}

func (c *store) Propose(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
	sent := time.Now()
	return c.step(ctx, func(s *Server, now time.Time) (driver.Grant, error) {
		if err := c.checkProposal(p, now); err != nil {
			return driver.Grant{}, err
		}
		l := s.lookupOrCreate(p.Name, now)
		last := max(l.token, s.node.floor)
		h := l.holdOf(p.Owner)
		if b := l.holds.first(); b != nil && (h == nil || h.revoked) {
			b := busy(l, b, now)
			b.Token = last
			l.recordClaim(p, b, now)
			return driver.Grant{}, b
		}
		competes := h == nil && !p.Repair
		if competes && l.claim.precedes(p, now) {
			return driver.Grant{}, l.reserve(last, now)
		}
		if !p.Repair && (p.Token < last || p.Token == last && h == nil) {
			return driver.Grant{}, &driver.Outdated{Last: last}
		}
		if competes {
			l.claim = nil
		}
		if h == nil {
			h = &hold{kind: p.Kind, owner: p.Owner, since: now, client: c}
			l.holds.add(h)
		}
		h.first, h.token = p.Token, p.Token
		l.holds.extend(h, now, p.TTL)
		l.token = max(last, p.Token)
		s.node.Mark, s.node.New, s.node.Unused = max(s.node.Mark, p.Token), false, false
		return grant(p.Request, h, sent, now), nil
	})
}

// checkProposal returns an error if p must be refused regardless of the lock's state. The
// caller holds the server's mutex.
func (c *store) checkProposal(p driver.Proposal, now time.Time) error {
	if err := c.checkRequest(p.Request, now); err != nil {
		return err
	}
	switch {
	case p.Kind != driver.Mutex:
		return fmt.Errorf("%w: a quorum node does not support %v locks", driver.ErrRefused, p.Kind)
	case p.Token < 1 || p.Token >= 1<<53:
		return fmt.Errorf("%w: token %d is out of range [1, 2^53)", driver.ErrRefused, p.Token)
	case !c.server.node.Voting:
		return storeutil.Temporary("%w", driver.ErrQuarantine)
	}
	return nil
}

func (c *store) Standing(ctx context.Context) (driver.Standing, error) {
	return c.step(ctx, func(s *Server, now time.Time) (driver.Standing, error) {
		standing := s.node.Standing
		standing.Clock = now
		return standing, nil
	})
}

func (c *store) Quarantine(ctx context.Context, run string, due time.Time) error {
	return c.updateQuarantined(ctx, run, func(n *node) {
		if n.Due.IsZero() {
			n.Due = due
		}
	})
}

func (c *store) Admit(ctx context.Context, run string, floor int64) error {
	return c.updateQuarantined(ctx, run, func(n *node) {
		n.floor = max(n.floor, floor)
		n.Mark = max(n.Mark, floor)
		n.Voting, n.New = true, false
	})
}

// updateQuarantined calls update if the node is in quarantine and run is its current
// run.
func (c *store) updateQuarantined(ctx context.Context, run string, update func(n *node)) error {
	return c.do(ctx, func(s *Server, _ time.Time) error {
		if s.node.Run == run && !s.node.Voting {
			update(&s.node)
		}
		return nil
	})
}
