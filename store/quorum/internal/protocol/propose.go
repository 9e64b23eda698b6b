package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Propose starts acquiring the lock. The claim calls done once with the result.
func (c *Claim) Propose(done func(Result)) []Request {
	c.beginRound(done)
	return c.proposals()
}

// proposals picks a new token and returns a proposal for each node. Votes for earlier
// tokens no longer count.
func (c *Claim) proposals() []Request {
	c.token = c.nextToken(c.highestSeen)
	reqs := make([]Request, len(c.nodes))
	for i := range c.nodes {
		c.nodes[i].countsFrom = 0
		reqs[i] = c.newRequest(i, OpPropose)
	}
	return reqs
}

// tally counts the replies to a round of proposals.
type tally struct {
	yes, pending int
	awaited      int // pending nodes that are expected to reply
	outdated     int // would vote for a greater token
	failed       int // returned any other error
	busy         []*driver.Busy
}

func (c *Claim) tallyVotes() (t tally) {
	for _, state := range c.nodes {
		busy, isBusy := errors.AsType[*driver.Busy](state.vote)
		switch {
		case state.vote == nil:
			t.yes++
		case state.vote == ErrPending:
			t.pending++
			if state.awaited {
				t.awaited++
			}
		case isBusy:
			t.busy = append(t.busy, busy)
		case IsOutdated(state.vote):
			t.outdated++
		default:
			t.failed++
		}
	}
	return t
}

// handleVote counts a reply to a proposal. It decides the round as soon as the outcome
// is certain, or a grace period after a majority has replied.
func (c *Claim) handleVote(state *nodeState) []Request {
	if state.vote == nil {
		state.countsFrom = c.round
	}
	t := c.tallyVotes()
	switch {
	case t.yes >= c.majority:
		c.phase = holding
		c.succeed(c.validity(true))
		return nil
	case t.yes+t.pending >= c.majority:
		if t.yes+t.outdated+len(t.busy) >= c.majority { // a retry could win without the pending nodes
			return []Request{{Op: OpGrace, round: c.round}}
		}
		return nil
	case t.yes+t.pending+t.outdated >= c.majority:
		return c.raiseToken()
	}
	c.refused = true
	reqs := c.releaseAll()
	if t.pending > 0 {
		reqs = append(reqs, Request{Op: OpGrace, round: c.round})
	}
	return reqs
}

// raiseToken starts a new round with a token above all that the nodes reported.
func (c *Claim) raiseToken() []Request {
	done := c.done
	c.done = nil
	c.beginRound(done)
	return c.proposals()
}

// handleGraceOver continues without the nodes that have not replied.
func (c *Claim) handleGraceOver(reply Reply) []Request {
	switch {
	case c.phase == releasing:
		c.graceOver = true
		c.maybeFinishRelease()
	case c.phase == proposing && reply.round == c.round:
		switch t := c.tallyVotes(); {
		case t.yes+t.outdated >= c.majority:
			return c.raiseToken()
		case t.awaited == 0:
			c.refused, c.graceOver = true, true
			return c.releaseAll()
		}
	}
	return nil
}

// succeed finishes the current operation, if any, with the confirmed validity.
func (c *Claim) succeed(v driver.Validity) {
	if c.done == nil {
		return
	}
	c.deadline = v.Sent.Add(v.TTL)
	c.finish(Result{Validity: v})
}

// Votes returns each node's outcome in the current round. Nil is a vote in favor.
func (c *Claim) Votes() (all []error) {
	for _, state := range c.nodes {
		all = append(all, state.vote)
	}
	return all
}

// refusalError returns the reason why the proposals did not win a majority.
func (c *Claim) refusalError(t tally) error {
	if t.failed > len(c.nodes)-c.majority {
		return &NoQuorumError{c.Votes()}
	}
	top, votes := topOwner(t.busy)
	b := &driver.Busy{
		Owner: top.Owner, Kind: top.Kind, Resting: top.Resting, Token: c.highestSeen,
		Left: c.busyFor(t, top), Seen: c.busyReplies(),
	}
	// Even an owner with a majority may have given up, if it met one of this claim's votes.
	hadVotes := t.yes > 0 || slices.ContainsFunc(c.nodes, func(s nodeState) bool { return s.freed })
	if votes < c.majority || hadVotes {
		return &SplitVoteError{Busy: b, Majority: votes >= c.majority, Votes: c.Votes()}
	}
	return b
}

// busyReplies returns each node's Busy reply, or nil, for the store's Wait method.
func (c *Claim) busyReplies() []*driver.Busy {
	all := make([]*driver.Busy, len(c.nodes))
	for i, state := range c.nodes {
		errors.As(state.vote, &all[i])
	}
	return all
}

// topOwner returns a reply for the owner that holds the lock on the most nodes. It
// prefers a reply that shows a minimum hold, because then the owner's release has not
// yet reached the other nodes.
func topOwner(busy []*driver.Busy) (top *driver.Busy, votes int) {
	for _, b := range busy {
		n := 0
		for _, x := range busy {
			if x.Owner == b.Owner {
				n++
			}
		}
		if n > votes || n == votes && b.Resting && b.Owner == top.Owner {
			top, votes = b, n
		}
	}
	return top, votes
}

// busyFor returns the time until the lock is free on a majority, or -1 if it does not
// expire. A node that has not replied counts like the one with the longest hold.
func (c *Claim) busyFor(t tally, top *driver.Busy) time.Duration {
	all := make([]time.Duration, t.yes+t.outdated) // these nodes are free now
	for _, b := range t.busy {
		left := b.Left
		if b.Owner == top.Owner && b.Resting != top.Resting {
			left = top.Left
		}
		if left < 0 {
			left = forever
		}
		all = append(all, left)
	}
	slices.Sort(all)
	if left := all[min(c.majority, len(all))-1]; left < forever {
		return left
	}
	return -1
}

const forever = time.Duration(1<<63 - 1)
