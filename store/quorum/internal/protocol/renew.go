package protocol

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Renew starts extending the hold to ttl from now, on the nodes that count toward a
// majority. The claim calls done once with the result.
func (c *Claim) Renew(ttl time.Duration, done func(Result)) []Request {
	if c.phase == releasing { // do not disturb the release in progress
		done(Result{Err: driver.ErrGone})
		return nil
	}
	c.beginRound(done)
	c.ttl = ttl
	reqs := make([]Request, 0, len(c.nodes))
	for i := range c.nodes {
		if c.counts(&c.nodes[i]) {
			reqs = append(reqs, c.newRequest(i, OpRenew))
		}
	}
	if len(reqs) < c.majority {
		c.finish(Result{Err: c.lossErr})
		return nil
	}
	return reqs
}

// handleLateVote processes a vote that arrives after the grant. It counts if it is for
// the granted token. If a renewal has started since, the node is sent one too.
func (c *Claim) handleLateVote(state *nodeState, reply Reply) []Request {
	if reply.Err != nil || reply.Token != c.token {
		return nil
	}
	state.countsFrom = c.round
	if reply.round == c.round {
		return nil
	}
	return []Request{c.newRequest(reply.Node, OpRenew)}
}

// handleRenewal processes a reply to a renewal or repair. It finishes the renewal as
// soon as the outcome is certain.
func (c *Claim) handleRenewal(state *nodeState, reply Reply) []Request {
	if reply.Op == OpRepair {
		if reply.Err == nil {
			state.countsFrom = c.round + 1
		}
		return nil
	}
	yes, pending, alive, revoked := c.tallyRenewal()
	switch {
	case yes >= c.majority:
		c.succeed(c.validity(true))
		return c.repairs()
	case alive < c.majority:
		if revoked {
			c.lossErr = driver.ErrRevoked
		}
		c.finish(Result{Err: c.lossErr})
	case yes+pending < c.majority:
		c.finishUnconfirmedRenewal()
	}
	return nil
}

// tallyRenewal counts the replies to a renewal. A node is alive unless it is known to
// lack the hold.
func (c *Claim) tallyRenewal() (yes, pending, alive int, revoked bool) {
	for i := range c.nodes {
		state := &c.nodes[i]
		revoked = revoked || errors.Is(state.vote, driver.ErrRevoked)
		if !c.counts(state) {
			continue
		}
		alive++
		switch state.vote {
		case nil:
			yes++
		case ErrPending:
			pending++
		}
	}
	return yes, pending, alive, revoked
}

// finishUnconfirmedRenewal finishes a renewal that too few nodes confirmed. It still
// succeeds if, together with earlier confirmations, it moved the deadline. The
// validity must have the full TTL, because an extension must not succeed with less
// than was requested.
func (c *Claim) finishUnconfirmedRenewal() {
	if v := c.validity(false); v.TTL >= c.ttl && v.Sent.Add(v.TTL).After(c.deadline) {
		c.succeed(v)
		return
	}
	c.finish(Result{Err: &NoQuorumError{c.Votes()}})
}

// repairs returns requests that restore the hold on the nodes that lack it. A majority
// must have confirmed the hold in this round. A repaired node counts from the next
// round on.
func (c *Claim) repairs() []Request {
	var reqs []Request
	for i := range c.nodes {
		state := &c.nodes[i]
		if state.countsFrom == 0 && state.pendingProposals == 0 && state.repairRound < c.round {
			state.repairRound = c.round
			reqs = append(reqs, c.newRequest(i, OpRepair))
		}
	}
	return reqs
}
