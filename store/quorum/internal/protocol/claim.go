package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Claim is the state of one owner's lock on all nodes, from the first proposal to the
// last release. Propose, Renew and Release each start an operation and return the
// requests to send. Handle takes the replies, in any order, and may return further
// requests. A Claim is not safe for concurrent use.
//
// Safety depends on these rules, and the simulation fails without them:
//   - A vote counts only in the round that requested it, and a round has one token.
//   - A greater token starts a new round on all nodes. Validity counts from that round.
//   - An owner never proposes again after it has sent a release.
type Claim struct {
	majority  int
	owner     string
	ttl       time.Duration
	nextToken func(above int64) int64 // returns a token that this client has never proposed

	phase       phase
	round       int   // each request belongs to one round
	token       int64 // token of the latest proposals
	highestSeen int64 // greatest token reported by a node
	minHold     time.Duration
	nodes       []nodeState
	done        func(Result) // receives the current operation's result; nil afterwards
	refused     bool         // the proposals failed; done is called once the votes are released
	graceOver   bool         // the refusal no longer waits for missing votes
	deadline    time.Time    // deadline in the latest successful result
	lossErr     error        // error for renewals once a majority has lost the hold
}

// nodeState is the state of a claim on one node, as far as replies show it.
type nodeState struct {
	holds            bool      // the node granted the hold and has not reported it gone
	countsFrom       int       // first round in which the node counts toward a majority; 0: it does not count
	expiry           time.Time // the node keeps the hold until then
	sent             time.Time // send time of the request that set expiry
	pendingProposals int
	inFlightUntil    time.Time // a proposal whose reply was lost may execute until then
	vote             error     // outcome in this round, ErrPending or ErrNotSent
	releaseErr       error     // outcome of the releases, ErrPending or ErrNotSent
	pendingReleases  int
	awaited          bool // a split vote waits for this node's reply
	repairRound      int  // latest round in which a repair was sent
	releaseUnknown   bool // a release got no reply and may have executed
	tokenIsLatest    bool // a release reply showed the claim's token as the node's latest
	freed            bool // one of the claim's releases freed the lock

	waiters int // waiters of other clients, from the release reply
}

type phase uint8

const (
	proposing phase = iota
	holding
	releasing // no more proposals; late votes are released
)

// NewClaim returns a claim on the given number of nodes. To propose, it needs an owner
// ID that no request has used.
func NewClaim(nodes int, owner string, ttl time.Duration, nextToken func(int64) int64) *Claim {
	return &Claim{majority: nodes/2 + 1, owner: owner, ttl: ttl, nextToken: nextToken, nodes: make([]nodeState, nodes), lossErr: driver.ErrGone}
}

// Adopt assumes that the owner holds the lock on every node. It allows renewing or
// releasing a hold that this claim did not acquire.
func (c *Claim) Adopt(token int64) {
	c.phase, c.round, c.token = holding, 1, token
	for i := range c.nodes {
		c.nodes[i].holds, c.nodes[i].countsFrom = true, 1
	}
}

// SetFloor makes the proposed tokens greater than floor. Call it before Propose.
func (c *Claim) SetFloor(floor int64) { c.highestSeen = floor }

// Await makes a split vote wait for a node that is known not to be silent. Call it
// before Propose.
func (c *Claim) Await(node int) { c.nodes[node].awaited = true }

// Owner returns the owner ID. Unlike the other methods, it is safe for concurrent use.
func (c *Claim) Owner() string { return c.owner }

// Token returns the token of the latest proposals.
func (c *Claim) Token() int64 { return c.token }

// Deadline returns the end of the validity that was last reported in a Result.
func (c *Claim) Deadline() time.Time { return c.deadline }

// Majority returns the number of nodes that form a majority.
func (c *Claim) Majority() int { return c.majority }

// beginRound starts a round for a new operation. An unfinished operation fails with
// driver.ErrGone.
func (c *Claim) beginRound(done func(Result)) {
	c.finish(Result{Err: driver.ErrGone})
	c.done = done
	c.round++
	for i := range c.nodes {
		c.nodes[i].vote = ErrNotSent
	}
}

func (c *Claim) finish(result Result) {
	if done := c.done; done != nil {
		c.done = nil
		done(result)
	}
}

// newRequest returns a request of the current round and marks it as pending.
func (c *Claim) newRequest(node int, op Op) Request {
	state := &c.nodes[node]
	switch op {
	case OpRelease:
		state.releaseErr = ErrPending
		state.pendingReleases++
	case OpPropose, OpRepair:
		state.pendingProposals++
		fallthrough
	default:
		state.vote = ErrPending
	}
	return Request{Node: node, Op: op, round: c.round, Token: c.token, TTL: c.ttl, MinHold: c.minHold, RepeatAt: state.inFlightUntil}
}

// Handle processes a reply and returns the requests to send next.
func (c *Claim) Handle(reply Reply) []Request {
	if reply.Op == OpGrace {
		return c.handleGraceOver(reply)
	}
	state := &c.nodes[reply.Node]
	c.record(state, reply)
	switch {
	case reply.Op == OpRelease:
		if state.pendingReleases = max(0, state.pendingReleases-1); state.pendingReleases == 0 { // a pending release may have executed first
			state.releaseErr = reply.Err
		}
		c.maybeFinishRelease()
		return nil
	case reply.round == c.round:
		state.vote = reply.Err
	}
	switch {
	case c.phase == releasing:
		reqs := c.appendRelease(reply.Node, nil)
		c.maybeFinishRelease()
		return reqs
	case c.phase == holding && reply.Op == OpPropose:
		return c.handleLateVote(state, reply)
	case reply.round != c.round:
		return nil
	case c.phase == proposing:
		return c.handleVote(state)
	}
	return c.handleRenewal(state, reply)
}

// record stores the facts in a reply that hold regardless of its round.
func (c *Claim) record(state *nodeState, reply Reply) {
	c.highestSeen = max(c.highestSeen, LatestToken(reply.Err))
	switch {
	case reply.Op == OpRelease:
		state.recordRelease(reply, c.token)
		return
	case reply.Op == OpRenew && isLost(reply.Err):
		// A revoked hold still blocks the node until it is released.
		state.holds, state.countsFrom = errors.Is(reply.Err, driver.ErrRevoked), 0
		return
	case reply.Op != OpRenew:
		state.pendingProposals--
		if reply.InFlightUntil.After(state.inFlightUntil) {
			state.inFlightUntil = reply.InFlightUntil
		}
	}
	if reply.Err != nil {
		return
	}
	state.holds = true
	if !reply.Sent.Before(state.sent) { // the newest request wins, because the node's clock may have stepped
		state.expiry, state.sent = reply.Sent.Add(reply.ValidFor), reply.Sent
	}
}

// validity returns the latest expiry that a majority of the nodes reaches. With
// thisRoundOnly it uses only nodes that confirmed in this round, which gives a more
// recent result that never ends later.
func (c *Claim) validity(thisRoundOnly bool) driver.Validity {
	counted := make([]*nodeState, 0, len(c.nodes))
	for i := range c.nodes {
		if state := &c.nodes[i]; c.counts(state) && (state.vote == nil || !thisRoundOnly) {
			counted = append(counted, state)
		}
	}
	if len(counted) < c.majority {
		return driver.Validity{}
	}
	slices.SortFunc(counted, func(a, b *nodeState) int { return b.expiry.Compare(a.expiry) })
	state := counted[c.majority-1]
	return driver.Validity{Sent: state.sent, TTL: state.expiry.Sub(state.sent)}
}

// counts reports whether a node counts toward a majority in this round.
func (c *Claim) counts(state *nodeState) bool {
	return state.countsFrom > 0 && state.countsFrom <= c.round
}
