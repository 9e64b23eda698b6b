package transport

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// execBatch sends a batch in one round trip, with as few script calls as possible, and
// sets the results.
func (b *batcher) execBatch(ctx context.Context, batch []*pendingCall) {
	groups := groupCalls(batch, b.node.Standalone())
	for len(groups) > 0 {
		calls := make([]Call, len(groups))
		for i, group := range groups {
			calls[i] = merge(group)
		}
		sent := time.Now()
		results := execAll(ctx, b.node.rdb, calls, b.replication)
		b.adapt(sent, results[0].Err)
		var refused []*pendingCall
		for i, res := range results {
			refused = append(refused, deliver(groups[i], calls[i], res)...)
		}
		groups = slices.Collect(slices.Chunk(refused, 1))
	}
}

// deliver passes the result of c to the calls that it was merged from. It returns those that
// must be sent individually, because one key may have made the server refuse c.
func deliver(group []*pendingCall, c Call, res Result) (again []*pendingCall) {
	if len(group) == 1 {
		group[0].result = res
		return nil
	}
	refused := rediserr.IsReply(res.Err) && isAboutKeys(res.Err)
	if refused {
		c.sends.undo()
	}
	for _, p := range group {
		p.call.sends.add(c.sends.count())
	}
	if refused {
		return group
	}
	if group[0].call.proposal != nil {
		return deliverProposals(group, res)
	}
	for i, s := range c.merged {
		res := res.series(i, len(c.merged))
		for j, p := range s.calls {
			p.result = res.operation(j, len(s.calls)).checkReplicated(p.call)
		}
	}
	return nil
}

// groupCalls divides a batch into groups that can share a script call.
func groupCalls(batch []*pendingCall, standalone bool) (groups [][]*pendingCall) {
	first := groupOf(batch[0], standalone)
	if !slices.ContainsFunc(batch, func(p *pendingCall) bool { return groupOf(p, standalone) != first }) {
		return [][]*pendingCall{batch}
	}
	indexOf := make(map[groupKey]int)
	for i, p := range batch {
		key := groupOf(p, standalone)
		if g, ok := indexOf[key]; ok {
			groups[g] = append(groups[g], p)
			continue
		}
		if key.alone == nil {
			indexOf[key] = len(groups)
		}
		groups = append(groups, batch[i:i+1:i+1])
	}
	return groups
}

// A groupKey is equal for calls that can be merged.
type groupKey struct {
	alone        *pendingCall
	master       *masterState
	mark         bool
	header       opHeader
	publish, tag string
	run          string // of proposals, the only calls with neither alone nor master
}

// groupOf returns the key of p. Unless there is only one server, locks must have the same
// hash tag. The same slot is not enough, because a proxy may use another hash function.
func groupOf(p *pendingCall, standalone bool) groupKey {
	if p.call.proposal != nil && standalone {
		return groupKey{run: p.call.proposal.Run}
	}
	op := p.call.op
	if op == nil || op.master == nil {
		return groupKey{alone: p}
	}
	key := groupKey{master: op.master, mark: op.mark, header: op.header, publish: op.Publish}
	if !standalone {
		key.tag = keyspace.HashTag(op.Lock)
	}
	return key
}

// merge returns one call for a group of calls.
func merge(group []*pendingCall) Call {
	last := group[len(group)-1].call // it has the latest estimate of the time
	if len(group) == 1 {
		return last
	}
	var merged Call
	if last.proposal != nil {
		merged = mergeProposals(group)
	} else {
		merged = Call{Script: last.Script, Args: last.Args[:last.op.header.len()], merged: divide(group)}
		merged.Script.Grants = slices.ContainsFunc(group, func(p *pendingCall) bool { return p.call.Script.Grants })
	}
	merged.hooked = last.hooked
	if last.sends != nil {
		merged.sends = &sendCounter{value: last.sends.value}
	}
	return merged
}

// mergedArguments is like arguments, for a result of merge.
func (c Call) mergedArguments() (args []any, keyCount int) {
	size := firstKey + 1 + len(c.Args)
	for i := range c.merged {
		size += c.merged[i].words()
	}
	args = make([]any, firstKey, size)
	for i := range c.merged {
		args = c.merged[i].appendKeys(args)
	}
	if first := &c.merged[0].calls[0].call; first.op.mark {
		args = append(args, &first.Keys[opKeys])
	}
	keyCount = len(args) - firstKey
	args = append(args, c.Args...)
	for i := range c.merged {
		args = c.merged[i].appendArgs(args)
	}
	return args, keyCount
}

// isAboutKeys reports whether the server may have refused a request for only some of its keys.
func isAboutKeys(err error) bool {
	return rediserr.IsRedirect(err) || rediserr.IsCrossSlot(err) || redis.HasErrorPrefix(err, "NOPERM ")
}
