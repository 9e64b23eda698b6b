package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
)

// Propose starts acquiring the lock. It picks a new token and returns a proposal for each node.
// Votes for earlier tokens no longer count. The attempt calls done once with the result.
func (a *Attempt) Propose(done func(Result)) []Request {
	a.beginRound(done)
	a.token = a.nextToken(a.highestSeen)
	reqs := make([]Request, len(a.nodes))
	for i := range a.nodes {
		a.nodes[i].countsFrom = 0
		reqs[i] = a.newRequest(i, OpPropose)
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

func (t *tally) add(vote error) {
	busy, isBusy := errors.AsType[*driver.Busy](vote)
	switch {
	case vote == nil:
		t.yes++
	case vote == ErrPending:
		t.pending++
	case isBusy:
		t.busy = append(t.busy, busy)
	case IsOutdated(vote):
		t.outdated++
	default:
		t.failed++
	}
}

func (a *Attempt) tallyVotes() (t tally) {
	for _, state := range a.nodes {
		t.add(state.vote)
		if state.awaited && state.vote == ErrPending {
			t.awaited++
		}
	}
	return t
}

// handleVote counts a reply to a proposal. It decides the round as soon as the outcome
// is certain, or a grace period after a majority has replied.
func (a *Attempt) handleVote(state *nodeState) []Request {
	if state.vote == nil {
		state.countsFrom = a.round
	}
	t := a.tallyVotes()
	switch {
	case Most(a.nodes, a.confirms):
		a.phase = holding
		a.succeed(a.validity())
		return nil
	case t.yes+t.pending >= a.majority:
		if t.yes+t.outdated+len(t.busy) >= a.majority { // a retry could win without the pending nodes
			return []Request{{Op: OpGrace, round: a.round}}
		}
		return nil
	case t.yes+t.pending+t.outdated >= a.majority:
		return a.raiseToken()
	}
	a.refused = true
	reqs := a.releaseAll()
	if t.pending > 0 {
		reqs = append(reqs, Request{Op: OpGrace, round: a.round})
	}
	return reqs
}

// raiseToken starts a new round with a token above all that the nodes reported.
func (a *Attempt) raiseToken() []Request {
	done := a.done
	a.done = nil
	return a.Propose(done)
}

// handleGraceOver continues without the nodes that have not replied.
func (a *Attempt) handleGraceOver(reply Reply) []Request {
	switch {
	case a.phase == releasing:
		a.graceOver = true
		a.maybeFinishRelease()
	case a.phase == proposing && reply.round == a.round:
		switch t := a.tallyVotes(); {
		case t.yes+t.outdated >= a.majority:
			return a.raiseToken()
		case t.awaited == 0:
			a.refused, a.graceOver = true, true
			return a.releaseAll()
		}
	}
	return nil
}

// succeed finishes the current operation, if any, with the confirmed validity.
func (a *Attempt) succeed(v driver.Validity) {
	if a.done == nil {
		return
	}
	a.deadline = v.Sent.Add(v.TTL)
	a.finish(Result{Validity: v})
}

// Votes returns each node's outcome in the current round. Nil is a vote in favor.
func (a *Attempt) Votes() (all []error) {
	for _, state := range a.nodes {
		all = append(all, state.vote)
	}
	return all
}

// refusalError returns the reason why the proposals did not win a majority.
func (a *Attempt) refusalError(t tally) error {
	if t.failed > len(a.nodes)-a.majority {
		return &NoQuorumError{a.Votes()}
	}
	b, hasMajority := t.holder(a.majority)
	b.Token = a.highestSeen
	// Even an owner with a majority may have given up, if it met one of this attempt's votes.
	hadVotes := t.yes > 0 || slices.ContainsFunc(a.nodes, func(s nodeState) bool { return s.freed })
	if !hasMajority || hadVotes && !b.Reserved {
		return &SplitVoteError{Busy: b, Majority: hasMajority, Votes: a.Votes()}
	}
	return b
}

// Holder describes the owner that the most nodes report, given the outcome on each node.
// It returns nil if no node reports one.
func Holder(votes []error) (b *driver.Busy, hasMajority bool) {
	var t tally
	for _, vote := range votes {
		t.add(vote)
	}
	if len(t.busy) == 0 {
		return nil, false
	}
	return t.holder(Majority(len(votes)))
}

func (t *tally) holder(majority int) (b *driver.Busy, hasMajority bool) {
	top, votes := topOwner(t.busy)
	b = &driver.Busy{Owner: top.Owner, Kind: top.Kind, Resting: top.Resting, Reserved: top.Reserved, Left: t.busyFor(top, majority)}
	return b, votes >= majority
}

// topOwner returns a reply for the owner that holds the lock on the most nodes. It
// prefers a reply that shows a minimum hold, because then the owner's release has not
// yet reached the other nodes. All reservations count as one owner.
func topOwner(busy []*driver.Busy) (top *driver.Busy, votes int) {
	for _, b := range busy {
		n := count.Func(busy, func(x *driver.Busy) bool { return x.Reserved == b.Reserved && (x.Reserved || x.Owner == b.Owner) })
		if n > votes || n == votes && b.Resting && b.Owner == top.Owner {
			top, votes = b, n
		}
	}
	return top, votes
}

// busyFor returns the time until the lock is free on a majority, or -1 if it does not
// expire. A node that has not replied counts like the one with the longest hold.
func (t *tally) busyFor(top *driver.Busy, majority int) time.Duration {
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
	if left := all[min(majority, len(all))-1]; left < forever {
		return left
	}
	return -1
}

const forever = time.Duration(1<<63 - 1)
