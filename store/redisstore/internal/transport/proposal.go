package transport

import (
	"context"
	"sync"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// A Proposal is one operation of propose.lua, which documents the fields.
type Proposal struct {
	// These are the same for all proposals of one call.
	NodeRecord, GroupMarks, Run string

	Lock, Counter, Owner, Mode     string
	Millis, NotAfter, Token, Group int64
}

// The arguments of propose.lua.
const (
	nodeKeys, proposalKeys = 2, 2
	nodeArgs, proposalArgs = 2, 6
)

// A proposalState is a Proposal that is being sent; compare opState.
type proposalState struct {
	Proposal
	now  int64
	call Call
	keys [proposalKeys + nodeKeys]string
	args [nodeArgs + proposalArgs]any
}

var proposalStates = sync.Pool{New: func() any { return new(proposalState) }}

// Propose runs p as RunBatched does. The script must be pinned to p.Run unless that is empty.
// The reply has the result of p alone, which is its token for a new hold.
func (t *Transport) Propose(ctx context.Context, n *Node, propose script.Script, p *Proposal, piggyback *Call) (script.Reply, error) {
	s := proposalStates.Get().(*proposalState)
	s.Proposal, s.now = *p, n.Clock.Now()
	s.keys = [...]string{p.Lock, p.Counter, p.NodeRecord, p.GroupMarks}
	s.args = [...]any{&s.now, &s.Run, &s.Owner, &s.Millis, &s.NotAfter, &s.Token, &s.Group, &s.Mode}
	s.call = Call{Script: propose, Keys: s.keys[:], Args: s.args[:], proposal: s, hooked: t.config.Source == rediserr.FromClient}
	reply, err := t.RunBatched(ctx, n, &s.call, piggyback)
	if err == nil { // otherwise another goroutine may still be sending the call
		proposalStates.Put(s)
	}
	return reply, err
}

// mergeProposals returns one call for several proposals.
func mergeProposals(group []*pendingCall) Call {
	last := &group[len(group)-1].call
	keys := make([]string, 0, len(group)*proposalKeys+nodeKeys)
	args := append(make([]any, 0, nodeArgs+len(group)*proposalArgs), last.Args[:nodeArgs]...)
	for _, p := range group {
		keys, args = append(keys, p.call.Keys[:proposalKeys]...), append(args, p.call.Args[nodeArgs:]...)
	}
	return Call{Script: last.Script, Keys: append(keys, last.Keys[proposalKeys:]...), Args: args}
}

// deliverProposals passes the result of a merged call to its proposals. It returns those that
// have failed in the script, which get the server's own error if they are sent alone.
func deliverProposals(group []*pendingCall, res Result) (failed []*pendingCall) {
	for i, p := range group {
		if p.result = res.vote(&p.call.proposal.Proposal, i, len(group)); p.result.Value == "failed" {
			p.call.sends.undo()
			failed = append(failed, p)
		}
	}
	return failed
}

// vote returns the result of p, given that of a call in which it is number i of n.
func (res Result) vote(p *Proposal, i, n int) Result {
	if now, allGranted := res.Value.(int64); allGranted && res.Err == nil {
		return Result{Value: p.Token, time: now}
	}
	return res.series(i, n)
}
