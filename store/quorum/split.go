package quorum

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

const (
	// settleTime is how long an owner without a visible majority must keep its votes to
	// count as a holder. A contender normally releases them within voteGrace.
	settleTime = 5 * voteGrace
	// maxDoublings limits the growth of the backoff between attempts.
	maxDoublings = 6
)

// acquire makes attempts until one is granted or fails, or the lock is found to be held.
//
// One round cannot tell a contender from a holder whose other votes are on nodes that
// are down. So after a split vote, a client releases its votes, then reads the nodes,
// and gives up only if the same owners still block it. Reading takes no votes, so the
// last contender to read finds the others' votes gone, and tries again.
func (s *Store) acquire(ctx context.Context, r driver.Request) (driver.Grant, error) {
	var awaited []int
	var held *driver.Busy // the latest owner that was seen with a majority
	for n := 1; ; n++ {
		began := time.Now()
		g, err := s.attempt(ctx, r, awaited)
		split, ok := errors.AsType[*protocol.SplitVoteError](err)
		switch {
		case !ok && held != nil && errors.Is(err, driver.ErrUnavailable):
			return driver.Grant{}, held
		case !ok:
			return g, err
		case split.Majority:
			held = split.Busy
		}
		v := &splitVote{SplitVoteError: split, s: s, name: r.Name, took: time.Since(began), ended: time.Now(), latest: slices.Clone(split.Votes)}
		if !v.clears(ctx, n) {
			return driver.Grant{}, v.refusal()
		}
		awaited = v.responsive()
	}
}

// splitVote is an attempt that ended in a split vote and has released its votes.
type splitVote struct {
	*protocol.SplitVoteError
	s      *Store
	name   string
	took   time.Duration // duration of the attempt
	ended  time.Time
	slow   []int   // nodes that did not vote in time, but have replied since
	latest []error // the votes, corrected by the readings since
}

// responsive returns the nodes that replied during or after the attempt.
func (v *splitVote) responsive() []int { return append(voters(v.Votes), v.slow...) }

// voters returns the nodes that have voted for or against a proposal.
func voters(votes []error) (nodes []int) {
	for i, vote := range votes {
		if vote == nil || protocol.IsOutdated(vote) || isBusy(vote) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

// clears reports whether the other owners release enough votes to make another attempt
// worthwhile.
func (v *splitVote) clears(ctx context.Context, attempts int) bool {
	if v.Majority {
		return v.recheck(ctx, false)
	}
	// Randomized backoff keeps the contenders from splitting the next vote too.
	backoff := rand.N((v.took + time.Millisecond) << min(attempts, maxDoublings))
	return v.pause(ctx, backoff) && v.recheck(ctx, false) || v.pause(ctx, settleTime) && v.recheck(ctx, true)
}

// pause sleeps for up to d, but leaves time for another attempt.
func (v *splitVote) pause(ctx context.Context, d time.Duration) bool {
	return v.s.tasks.Sleep(ctx, min(d, time.Until(v.s.deadline(ctx))/4)) == nil
}

// recheck reads the lock on the nodes that voted for other owners and, if askSilent is
// set, on those that did not reply. It reports whether those owners have ceased to
// prevent a majority.
func (v *splitVote) recheck(ctx context.Context, askSilent bool) bool {
	readings := make(chan reading, len(v.Votes))
	var free, taken, pending, unconfirmed int
	for i, vote := range v.Votes {
		switch {
		case vote == nil, protocol.IsOutdated(vote):
			free++
		case isBusy(vote):
			unconfirmed++
			fallthrough
		case vote == protocol.ErrPending && askSilent:
			pending++
			v.s.requests.Go(func() { readings <- v.read(ctx, i) })
		}
	}
	timer := time.NewTimer(queryGrace + 4*v.took) // Inspect may take several round trips
	defer timer.Stop()
	majority := protocol.Majority(len(v.Votes))
	for pending > 0 && free < majority && (taken < majority || !v.knowsHolder()) {
		select {
		case r := <-readings:
			pending--
			if r.err == nil {
				v.latest[r.node] = r.vote
			}
			switch {
			case r.err != nil && !errors.Is(r.err, driver.ErrRefused):
				continue
			case r.vote != nil, r.err != nil: // without permission to read, the vote stands
				taken++
			default:
				free++
			}
			if isBusy(v.Votes[r.node]) {
				unconfirmed--
			} else {
				v.slow = append(v.slow, r.node)
			}
		case <-timer.C:
			pending = 0
		case <-ctx.Done():
			return false
		case <-v.s.tasks.Context().Done():
			return false
		}
	}
	return time.Now().Before(v.s.deadline(ctx)) && (taken == 0 || free+unconfirmed >= majority)
}

// knowsHolder reports whether one owner has a majority, so that no further reading can
// show another holder.
func (v *splitVote) knowsHolder() bool {
	_, hasMajority := protocol.Holder(v.latest)
	return hasMajority
}

// reading is the state of a lock on one node after a split vote.
type reading struct {
	node int
	vote error // a vote for the owner that has the lock; nil if it is free or that owner had none
	err  error
}

func (v *splitVote) read(ctx context.Context, i int) reading {
	ctx, cancel := v.s.requestContext(ctx, v.s.deadline(ctx))
	defer cancel()
	n, r := v.s.nodes[i], reading{node: i}
	r.err = n.call(func() error {
		holdings, err := n.Inspect(ctx, v.name)
		r.vote = v.voteFor(i, holdings)
		return err
	})
	return r
}

// voteFor returns a vote for the owner of one of a node's holdings, or nil. It prefers that
// node's own vote, because expiry differs between nodes.
func (v *splitVote) voteFor(node int, holdings []driver.Holding) error {
	for _, vote := range append([]error{v.Votes[node]}, v.Votes...) {
		busy, ok := errors.AsType[*driver.Busy](vote)
		if ok && slices.ContainsFunc(holdings, func(h driver.Holding) bool { return h.Owner == busy.Owner }) {
			return vote
		}
	}
	return nil
}

// refusal returns the error for a split vote that did not clear.
func (v *splitVote) refusal() error {
	if v.s.isClosed() {
		return driver.ErrClosed
	}
	// Without a majority, the owner with the most votes may have been a contender.
	if b, _ := protocol.Holder(v.latest); b != nil && !v.Majority {
		b.Token, b.Seen = v.Token, v.Seen
		v.Busy = b
	}
	if v.Left > 0 {
		v.Left = max(0, v.Left-time.Since(v.ended))
	}
	return v.Busy
}

func isBusy(err error) bool {
	_, ok := errors.AsType[*driver.Busy](err)
	return ok
}
