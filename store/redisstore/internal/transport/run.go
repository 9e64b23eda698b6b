package transport

import (
	"cmp"
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// Run runs c on the node of its first key, without batching. It returns when ctx ends.
func (t *Transport) Run(ctx context.Context, c Call) (*script.Reply, error) {
	n, err := t.locate(ctx, c.Keys[0])
	if err != nil {
		return nil, err
	}
	if !n.batcher.reserve(ctx) {
		return nil, rediserr.Queued(ctx.Err())
	}
	defer n.batcher.release()
	return t.runCall(ctx, n, t.Do, c, func(ctx context.Context, c Call) Result { return c.Exec(ctx, n.rdb) })
}

// RunBatched runs c on n, in one pipeline with concurrent calls if n is busy. It returns
// by the deadline of ctx. Once c is sent, it may ignore cancellation; see Interrupt.
//
// If piggyback is not nil, it is sent in the same round trip and its result is ignored.
// That requires CanPiggyback.
func (t *Transport) RunBatched(ctx context.Context, n *Node, c Call, piggyback *Call) (*script.Reply, error) {
	return t.runCall(ctx, n, t.doInline, c, func(ctx context.Context, c Call) Result {
		switch {
		case piggyback == nil:
			return n.batcherFor(c).run(ctx, c, t.conns)
		case !n.batcher.reserve(ctx):
			return Result{Err: rediserr.Queued(ctx.Err())}
		}
		defer n.batcher.release()
		ctx = t.conns.track(ctx, c)
		defer t.conns.untrack(ctx)
		return c.execWith(ctx, n.rdb, piggyback)
	})
}

// CanPiggyback reports whether RunBatched accepts a second call. In a cluster that call
// could belong to another node, and the combined request does not wait for replicas.
func (t *Transport) CanPiggyback() bool { return t.cluster == nil && t.config.Replicas == 0 }

// runCall calls send inside do, follows a failover or a redirect, and detects retries by go-redis.
func (t *Transport) runCall(ctx context.Context, n *Node, do func(context.Context, Request) (any, error), c Call, send func(context.Context, Call) Result) (*script.Reply, error) {
	if t.config.Source == rediserr.FromClient || t.cluster != nil { // other clients never retry
		c.sends = &sendCounter{value: c.Args[0]}
	}
	value, err := do(ctx, func(ctx context.Context) (any, error) {
		var result Result
		t.onMaster(ctx, n, c.Keys[0], func() bool {
			if result = send(ctx, c); !fromReplica(result.Err) {
				return false
			}
			c.sends.undo()
			if c.Script.Pinned { // the new master needs a handshake first
				n.leaveReplica()
				result.Err = ErrMasterChanged
			}
			return !c.Script.Pinned
		})
		// Track c only after a redirect. Otherwise it may still be in flight in a batch,
		// whose connection must not be interrupted.
		if rediserr.IsRedirect(result.Err) {
			results := []Result{result}
			ctx := t.conns.track(ctx, c)
			t.followRedirects(ctx, []Call{c}, results)
			t.conns.untrack(ctx)
			result = results[0]
		}
		reply := script.NewReply(result.Value)
		reply.Importing = result.importing
		return reply, result.Err
	})
	sends := c.sends.count()
	if err != nil {
		return nil, unknownIfSent(n.observe(ctx, err), sends)
	}
	reply := value.(*script.Reply)
	reply.Resent = sends > 1
	return reply, nil
}

// RunPipeline runs calls on n in one round trip. It returns when ctx ends. The calls
// must be safe to repeat, because all are sent again if one reaches a replica.
func (t *Transport) RunPipeline(ctx context.Context, n *Node, calls []Call) []Result {
	b := n.batcherFor(calls...)
	defer b.reserveOrBypass(ctx)() // released when ctx ends, even if the client is still blocked
	value, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		var results []Result
		t.onMaster(ctx, n, calls[0].Keys[0], func() bool {
			results = execAll(ctx, n.rdb, calls, b.replication)
			return slices.ContainsFunc(results, func(r Result) bool { return fromReplica(r.Err) })
		})
		t.followRedirects(ctx, calls, results)
		return results, nil
	})
	results, _ := value.([]Result)
	if err != nil {
		results = make([]Result, len(calls))
	}
	for i := range results {
		if len(calls[i].Keys) > 1 && results[i].Err != nil && rediserr.IsCrossSlot(results[i].Err) {
			n.MarkSharded()
		}
		results[i].Err = cmp.Or(err, t.handleError(results[i].Err))
	}
	_ = n.observe(ctx, results[0].Err)
	return results
}

// Query sends a plain command to n and follows a redirect. Unlike Do, it counts toward
// the node's limit of requests in flight.
func (t *Transport) Query(ctx context.Context, n *Node, f func(context.Context, redis.UniversalClient) (any, error)) (any, error) {
	defer n.batcher.reserveOrBypass(ctx)()
	value, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		t.purgeForRead(ctx, n)
		value, err := f(ctx, n.rdb)
		if rediserr.IsRedirect(err) {
			value, err = f(ctx, t.rdb)
		}
		return value, err
	})
	return value, n.observe(ctx, err)
}
