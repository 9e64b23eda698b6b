package transport

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// execMerged is like execAll, but runs as many operations as possible in one script call.
func execMerged(ctx context.Context, n *Node, calls []Call, r replication) []Result {
	if len(calls) == 1 {
		return execAll(ctx, n.rdb, calls, r)
	}
	n.concurrent.Store(true)
	groups := groupCalls(calls, n.Standalone())
	merged := make([]Call, len(groups))
	for g, indexes := range groups {
		merged[g] = merge(calls, indexes)
	}
	results := make([]Result, len(calls))
	var refused []Call
	var refusedAt []int
	for g, res := range execAll(ctx, n.rdb, merged, r) {
		indexes := groups[g]
		if len(indexes) == 1 {
			results[indexes[0]] = res
			continue
		}
		// One key can make the server refuse the whole call, before it runs.
		split := isReply(res.Err) && (rediserr.IsRedirect(res.Err) || rediserr.IsCrossSlot(res.Err) || redis.HasErrorPrefix(res.Err, "NOPERM "))
		if split {
			merged[g].sends.undo()
		}
		for j, i := range indexes {
			calls[i].sends.add(merged[g].sends.count())
			if split {
				refused, refusedAt = append(refused, calls[i]), append(refusedAt, i)
			} else {
				results[i] = res.operation(j, len(indexes)).checkReplicated(calls[i])
			}
		}
	}
	if len(refused) > 0 {
		for j, res := range execAll(ctx, n.rdb, refused, r) {
			results[refusedAt[j]] = res
		}
	}
	return results
}

// groupCalls returns the indexes of the calls that can share a script call. Unless there
// is only one server, their locks must have the same hash tag. The same slot is not enough,
// because a proxy may use another hash function.
func groupCalls(calls []Call, standalone bool) (groups [][]int) {
	type group struct {
		master       *masterState
		mark         bool
		publish, tag string
	}
	indexOf := make(map[group]int)
	for i := range calls {
		op := calls[i].op
		if op == nil || op.master == nil {
			groups = append(groups, []int{i})
			continue
		}
		key := group{master: op.master, mark: op.mark, publish: op.Publish}
		if !standalone {
			key.tag = keyspace.HashTag(op.Lock)
		}
		g, ok := indexOf[key]
		if !ok {
			g = len(groups)
			indexOf[key], groups = g, append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}
	return groups
}

// merge returns one call for a group of calls.
func merge(calls []Call, indexes []int) Call {
	last := calls[indexes[len(indexes)-1]] // it has the latest estimate of the time
	if len(indexes) == 1 {
		return last
	}
	merged := Call{
		Script: last.Script,
		Keys:   make([]string, 0, 3*len(indexes)+1),
		Args:   append(make([]any, 0, headerArgs+acquireArgs*len(indexes)), last.Args[:headerArgs]...),
		merged: true,
		hooked: last.hooked,
	}
	for _, i := range indexes {
		c, n := &calls[i], releaseArgs
		if c.Script.Grants {
			merged.Script.Grants, n = true, acquireArgs
		}
		merged.Keys = append(merged.Keys, c.op.Lock, c.op.Counter, c.op.Queue)
		merged.Args = append(merged.Args, c.Args[headerArgs:][:n]...)
	}
	if last.op.mark {
		merged.Keys = append(merged.Keys, last.Keys[3])
	}
	if last.sends != nil {
		merged.sends = &sendCounter{value: last.sends.value}
	}
	return merged
}
