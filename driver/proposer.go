package driver

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Proposer is a Store that can be a node of a quorum (package quorum). A quorum
// requests the same lock from several independent nodes, and holds it while a majority
// grants it. A node treats a quorum client like any other, except that the client
// chooses the token, because the nodes must agree on it.
//
// # Node state
//
// A node stores the latest token of each lock name, as for Try. It also stores a node
// record, which never expires and is as durable as the holds:
//   - The mark is an upper bound on every token that the node has granted
//     through Propose.
//   - The floor is set by Admit. It replaces the latest token of any name whose
//     token is lower or no longer stored. A node that deletes idle names raises
//     its floor to the deleted tokens, or to its mark.
//   - The run is the one in which the node may vote. A run lasts from one
//     restart of the node to the next.
//
// # Quarantine
//
// A node that lost a vote could grant the same lock twice, so it votes only in the run
// in which it was admitted. It is in quarantine whenever its record is missing, as
// after a flush, and after every restart. This applies even if it kept its data,
// because it cannot know what it lost.
//
// In quarantine, Propose returns ErrQuarantine. Renew and Release work as usual:
// surviving holds are valid, because the node has granted nothing since.
//
// The quorum's clients end a quarantine. They agree on an end time by the other nodes'
// clocks (Quarantine), wait until then, and send the node the highest token that any
// other node may have granted in the meantime (Admit).
//
// # Duplicate and late requests
//
// Propose:
//   - A duplicate returns the same hold and raises its TTL, with or without
//     Repair.
//   - After a Propose by the same owner with a higher token, after its Release,
//     or after a grant to another owner, it returns Outdated or Busy and writes
//     nothing.
//   - With Repair, it behaves like Try after Release: it is refused only if
//     NotAfter has passed.
//
// Quarantine:
//   - A duplicate has no effect; the first call wins.
//   - After Admit or a restart, it has no effect.
//
// Admit:
//   - A duplicate has no effect.
//   - After a restart, it has no effect because the run has changed.
type Proposer interface {
	// Propose is like Try, but grants the token p.Token and ignores the request's Floor
	// and Block. It is atomic and does all its reads before its first write. It returns
	// the first of these results that applies:
	//   - The error of Try, if NotAfter has passed or the stored value is not a
	//     lock of this kind.
	//   - ErrQuarantine, if the node is not voting.
	//   - *Busy with Token set, if another owner holds the lock. This includes
	//     another library's hold, a tombstone and a revoked hold.
	//   - *Busy with Token and Reserved set, if an earlier waiter has a Claim.
	//   - *Outdated, if p.Token is less than the lock's latest token, or is equal
	//     to it and this owner does not hold the lock.
	//   - A Grant. The lock's latest token becomes p.Token, the mark is at least
	//     p.Token, and the hold lasts for at least the request's TTL from now. An
	//     owner that already holds the lock keeps it with the new token.
	//
	// With p.Repair, the lock's latest token never causes a refusal and is never
	// lowered. This lets an owner that holds a majority restore its hold on a node that
	// lost it. Inspect and Break use p.Token for that hold.
	//
	// Other libraries may lock the same names without tokens. Their holds exclude
	// Holdfast's and leave the latest token unchanged.
	Propose(ctx context.Context, p Proposal) (Grant, error)

	// Standing returns the node's status. It writes nothing.
	Standing(ctx context.Context) (Standing, error)

	// Quarantine records that the quarantine of run ends when the other nodes' clocks
	// reach due. The first call for a run wins. It has no effect if run is not the
	// node's current run or the node is voting.
	Quarantine(ctx context.Context, run string, due time.Time) error

	// Admit allows the node to vote for the rest of run, and raises its floor to at
	// least floor. It does not check that the end time has passed. It has no effect if
	// run is not the node's current run or the node is already voting.
	Admit(ctx context.Context, run string, floor int64) error

	// Withdraw ends the lock's Claim if it has the given rank and an owner of the given client ID.
	// A duplicate or late request has no effect, because the client's later waits have higher ranks.
	Withdraw(ctx context.Context, name, client string, rank int64) error
}

// Proposal is a request for one node's vote.
type Proposal struct {
	Request
	Token  int64 // 1 <= Token < 2^53
	Repair bool  // the owner already holds the lock through other nodes' votes
	Claim  Claim // zero unless the owner has waited for long
}

// A Claim asks a node to reserve a lock briefly for a waiter that keeps losing the race for it.
// Distant clients could otherwise starve.
//
// A node records the claim if it refuses the proposal because the lock is held, has granted a
// token above Rank, and has no claim of a lower Rank. The claim outlasts the current TTL of that
// hold by a few seconds. While the lock is free, a proposal without a claim, or with a higher
// Rank, gets a Busy with Reserved set. The claim ends with the next grant, and at the latest
// Window after the first such refusal. A proposal with Repair neither obeys nor ends a claim.
type Claim struct {
	Rank   int64 // the lock's latest token when the wait began, which orders waiters without a clock
	Window time.Duration
}

// Standing is the status of a quorum node.
type Standing struct {
	Run    string    // ID of the current run; differs between nodes and after each restart
	Kin    string    // equal on nodes that replicate each other's data; "" if there are none
	Voting bool      // false in quarantine
	New    bool      // the node has never voted, or has lost all its data
	Unused bool      // the node has no record of a grant, even if it was admitted; false if it cannot tell
	Due    time.Time // earliest end of this quarantine, by the other nodes' clocks; zero if not yet recorded
	Mark   int64     // the highest accepted token on record, or the floor; may be up to 1,000,000 higher
	Clock  time.Time // the node's current time
	Unfit  string    // why the node must never vote (such as key eviction), and the remedy; "" if it may vote
}

// ErrQuarantine is returned by a node that is not voting because it may have lost
// earlier votes. It is wrapped together with ErrRefused and ErrTemporary.
var ErrQuarantine = errors.New("node is in quarantine")

// Outdated is the error that Propose returns when the token is too low.
type Outdated struct {
	Last int64 // the lock's latest token, or the node's floor
}

func (o *Outdated) Error() string { return fmt.Sprintf("the latest token is already %d", o.Last) }
