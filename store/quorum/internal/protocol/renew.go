package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Renew starts extending the hold to ttl from now, on the nodes that count toward a
// majority. The attempt calls done once with the result.
func (a *Attempt) Renew(ttl time.Duration, done func(Result)) []Request {
	if a.phase == releasing { // do not disturb the release in progress
		done(Result{Err: driver.ErrGone})
		return nil
	}
	a.beginRound(done)
	a.ttl = ttl
	reqs := make([]Request, 0, len(a.nodes))
	for i := range a.nodes {
		if a.counts(a.nodes[i]) {
			reqs = append(reqs, a.newRequest(i, OpRenew))
		}
	}
	if len(reqs) < a.majority {
		a.finish(Result{Err: a.lossErr})
		return nil
	}
	return reqs
}

// handleLateVote processes a vote that arrives after the grant. It counts if it is for
// the granted token. If a renewal has started since, the node is sent one too.
func (a *Attempt) handleLateVote(state *nodeState, reply Reply) []Request {
	if reply.Err != nil || reply.Token != a.token {
		return nil
	}
	state.countsFrom = a.round
	if reply.round == a.round {
		return nil
	}
	return []Request{a.newRequest(reply.Node, OpRenew)}
}

// handleRenewal processes a reply to a renewal or repair. It finishes the renewal as
// soon as the outcome is certain.
func (a *Attempt) handleRenewal(state *nodeState, reply Reply) []Request {
	if reply.Op == OpRepair {
		if reply.Err == nil {
			state.countsFrom = a.round + 1
		}
		return nil
	}
	revoked := func(s nodeState) bool { return errors.Is(s.vote, driver.ErrRevoked) }
	mayConfirm := func(s nodeState) bool { return a.counts(s) && (s.vote == nil || s.vote == ErrPending) }
	switch {
	case Most(a.nodes, a.confirms):
		a.succeed(a.validity())
		return a.repairs()
	case !Most(a.nodes, a.counts): // a node counts unless it is known to lack the hold
		if slices.ContainsFunc(a.nodes, revoked) {
			a.lossErr = driver.ErrRevoked
		}
		a.finish(Result{Err: a.lossErr})
	case !Most(a.nodes, mayConfirm):
		a.finish(Result{Err: &NoQuorumError{a.Votes()}})
	}
	return nil
}

// repairs returns requests that restore the hold on the nodes that lack it. A majority
// must have confirmed the hold in this round. A repaired node counts from the next
// round on.
func (a *Attempt) repairs() []Request {
	var reqs []Request
	for i := range a.nodes {
		state := &a.nodes[i]
		if state.countsFrom == 0 && state.pendingProposals == 0 && state.repairRound < a.round {
			state.repairRound = a.round
			reqs = append(reqs, a.newRequest(i, OpRepair))
		}
	}
	return reqs
}
