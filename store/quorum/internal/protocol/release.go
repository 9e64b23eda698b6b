package protocol

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Release starts releasing the lock on all nodes. The claim calls done once with the
// result. A release that is already in progress gets the same result.
func (c *Claim) Release(minHold time.Duration, done func(Result)) []Request {
	if first := c.done; first != nil && c.phase == releasing && !c.refused {
		c.done = nil
		c.beginRound(func(v Result) {
			first(v)
			done(v)
		})
	} else {
		c.beginRound(done)
	}
	c.minHold = minHold
	return c.releaseAll()
}

// Abandon releases the lock and drops the current operation without a result.
func (c *Claim) Abandon() []Request {
	c.done = nil
	return c.releaseAll()
}

// releaseAll ends the claim and returns the releases that can be sent now.
func (c *Claim) releaseAll() []Request {
	c.phase = releasing
	reqs := make([]Request, 0, len(c.nodes))
	for i := range c.nodes {
		c.nodes[i].releaseErr = ErrNotSent
		reqs = c.appendRelease(i, reqs)
	}
	c.maybeFinishRelease()
	return reqs
}

// appendRelease appends a release to reqs if the node may have the hold.
//
// A proposal must not arrive after its release, so the release is deferred until a
// pending proposal gets a reply or is too old for the node to accept. Nothing is sent
// while another release is pending, because one of the two would find no hold.
func (c *Claim) appendRelease(node int, reqs []Request) []Request {
	state := &c.nodes[node]
	if state.pendingProposals > 0 || state.releaseErr == ErrPending || state.freed || !state.holds && state.inFlightUntil.IsZero() {
		return reqs
	}
	return append(reqs, c.newRequest(node, OpRelease))
}

func (s *nodeState) recordRelease(reply Reply, token int64) {
	if reply.Err != nil {
		s.releaseUnknown = s.releaseUnknown || OutcomeUnknown(reply.Err)
	} else {
		s.freed, s.tokenIsLatest = s.freed || reply.Released.Freed, reply.Released.Token == token
		s.holds, s.countsFrom, s.inFlightUntil = false, 0, time.Time{}
		s.waiters = reply.Released.Waiters
	}
	// If one release got no reply, an unchanged token proves that the lock has not been
	// granted since. The two outcomes may be recorded in either order.
	s.freed = s.freed || s.releaseUnknown && s.tokenIsLatest
}

// maybeFinishRelease finishes the current operation if the replies to the releases
// determine its result.
func (c *Claim) maybeFinishRelease() {
	if c.refused {
		c.maybeFinishRefusal()
		return
	}
	var freed, pending, failed, latest int
	waiters := -1
	for i := range c.nodes {
		if c.nodes[i].tokenIsLatest {
			latest++
		}
		switch state := &c.nodes[i]; {
		case state.pendingProposals > 0:
			pending++
		case state.freed:
			freed++
			waiters = max(waiters, state.waiters)
		case state.releaseErr == ErrPending:
			pending++
		case state.holds:
			failed++
		}
	}
	switch {
	case freed >= c.majority:
		c.finish(Result{Released: driver.Released{Freed: true, Waiters: waiters}})
	case freed+pending >= c.majority:
	case freed+pending+failed >= c.majority:
		c.finish(Result{Err: &NoQuorumError{c.releaseErrors()}})
	case latest >= c.majority: // a later grant would have changed the token on one of them
		c.finish(Result{Released: driver.Released{Token: c.token, Waiters: waiters}})
	default:
		c.finish(Result{Released: driver.Released{Waiters: waiters}})
	}
}

func (c *Claim) releaseErrors() (all []error) {
	for _, state := range c.nodes {
		all = append(all, state.releaseErr)
	}
	return all
}

// maybeFinishRefusal reports failed proposals once their votes are released, so that
// an immediate retry does not conflict with them. Nodes that have not voted get a
// grace period, because their replies make the error more precise.
func (c *Claim) maybeFinishRefusal() {
	t := c.tallyVotes()
	for _, state := range c.nodes {
		if state.releaseErr == ErrPending {
			return
		}
	}
	if t.pending == 0 || c.graceOver {
		c.finish(Result{Err: c.refusalError(t)})
	}
}
