package protocol

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// Attempt is the state of one owner's lock on all nodes, from the first proposal to the
// last release. Propose, Renew and Release each start an operation and return the
// requests to send. Handle takes the replies, in any order, and may return further
// requests. An Attempt is not safe for concurrent use.
//
// Safety depends on these rules, and the simulation fails without them:
//   - A vote counts only in the round that requested it, and a round has one token.
//   - A greater token starts a new round on all nodes. Validity counts from that round.
//   - An owner never proposes again after it has sent a release.
type Attempt struct {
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

// nodeState is the state of an attempt on one node, as far as replies show it.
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
	tokenIsLatest    bool // a release reply showed the attempt's token as the node's latest
	freed            bool // one of the attempt's releases freed the lock

	waiters int   // waiters of other clients, from the release reply
	cause   error // why the node no longer had the hold, if its release reply says so
}

type phase uint8

const (
	proposing phase = iota
	holding
	releasing // no more proposals; late votes are released
)

// NewAttempt returns an attempt on the given number of nodes. To propose, it needs an owner
// ID that no request has used.
func NewAttempt(nodes int, owner string, ttl time.Duration, nextToken func(int64) int64) *Attempt {
	return &Attempt{majority: Majority(nodes), owner: owner, ttl: ttl, nextToken: nextToken, nodes: make([]nodeState, nodes), lossErr: driver.ErrGone}
}

// Adopt assumes that the owner holds the lock on every node. It allows renewing or
// releasing a hold that this attempt did not acquire.
func (a *Attempt) Adopt(token int64) {
	a.phase, a.round, a.token = holding, 1, token
	for i := range a.nodes {
		a.nodes[i].holds, a.nodes[i].countsFrom = true, 1
	}
}

// SetFloor makes the proposed tokens greater than floor. Call it before Propose.
func (a *Attempt) SetFloor(floor int64) { a.highestSeen = floor }

// Await makes a split vote wait for a node that is known not to be silent. Call it
// before Propose.
func (a *Attempt) Await(node int) { a.nodes[node].awaited = true }

// Owner returns the owner ID. Unlike the other methods, it is safe for concurrent use.
func (a *Attempt) Owner() string { return a.owner }

// Token returns the token of the latest proposals.
func (a *Attempt) Token() int64 { return a.token }

// Deadline returns the end of the validity that was last reported in a Result.
func (a *Attempt) Deadline() time.Time { return a.deadline }

// beginRound starts a round for a new operation. An unfinished operation fails with
// driver.ErrGone.
func (a *Attempt) beginRound(done func(Result)) {
	a.finish(Result{Err: driver.ErrGone})
	a.done = done
	a.round++
	for i := range a.nodes {
		a.nodes[i].vote = ErrNotSent
	}
}

func (a *Attempt) finish(result Result) {
	if done := a.done; done != nil {
		a.done = nil
		done(result)
	}
}

// newRequest returns a request of the current round and marks it as pending.
func (a *Attempt) newRequest(node int, op Op) Request {
	state := &a.nodes[node]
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
	return Request{Node: node, Op: op, round: a.round, Token: a.token, TTL: a.ttl, MinHold: a.minHold, RepeatAt: state.inFlightUntil}
}

// Handle processes a reply and returns the requests to send next.
func (a *Attempt) Handle(reply Reply) []Request {
	if reply.Op == OpGrace {
		return a.handleGraceOver(reply)
	}
	state := &a.nodes[reply.Node]
	a.record(state, reply)
	switch {
	case reply.Op == OpRelease:
		if state.pendingReleases = max(0, state.pendingReleases-1); state.pendingReleases == 0 { // a pending release may have executed first
			state.releaseErr = reply.Err
		}
		a.maybeFinishRelease()
		return nil
	case reply.round == a.round:
		state.vote = reply.Err
	}
	switch {
	case a.phase == releasing:
		reqs := a.appendRelease(reply.Node, nil)
		a.maybeFinishRelease()
		return reqs
	case a.phase == holding && reply.Op == OpPropose:
		return a.handleLateVote(state, reply)
	case reply.round != a.round:
		return nil
	case a.phase == proposing:
		return a.handleVote(state)
	}
	return a.handleRenewal(state, reply)
}

// record stores the facts in a reply that hold regardless of its round.
func (a *Attempt) record(state *nodeState, reply Reply) {
	a.highestSeen = max(a.highestSeen, LatestToken(reply.Err))
	switch {
	case reply.Op == OpRelease:
		state.recordRelease(reply, a.token)
		return
	case reply.Op == OpRenew && isLost(reply.Err):
		// A revoked hold still blocks the node until it is released.
		state.holds, state.countsFrom = errors.Is(reply.Err, driver.ErrRevoked), 0
		return
	case reply.Op != OpRenew:
		state.pendingProposals--
		state.inFlightUntil = clock.Later(state.inFlightUntil, reply.InFlightUntil)
	}
	if reply.Err != nil {
		return
	}
	state.holds = true
	if !reply.Sent.Before(state.sent) { // the newest request wins, because the node's clock may have stepped
		state.expiry, state.sent = reply.Sent.Add(reply.ValidFor), reply.Sent
	}
}

// validity returns the latest expiry that a majority of the nodes confirmed in this
// round. Earlier rounds do not count, because they end sooner than the caller requested.
func (a *Attempt) validity() driver.Validity {
	counted := make([]*nodeState, 0, len(a.nodes))
	for i := range a.nodes {
		if state := &a.nodes[i]; a.confirms(*state) {
			counted = append(counted, state)
		}
	}
	if len(counted) < a.majority {
		return driver.Validity{}
	}
	slices.SortFunc(counted, func(x, y *nodeState) int { return y.expiry.Compare(x.expiry) })
	state := counted[a.majority-1]
	return driver.Validity{Sent: state.sent, TTL: state.expiry.Sub(state.sent)}
}

// confirms reports whether a node has confirmed this round's proposal or renewal.
func (a *Attempt) confirms(state nodeState) bool { return a.counts(state) && state.vote == nil }

// counts reports whether a node counts toward a majority in this round.
func (a *Attempt) counts(state nodeState) bool {
	return state.countsFrom > 0 && state.countsFrom <= a.round
}
