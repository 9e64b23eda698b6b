package transport

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// Run runs c on the node of its first key, without batching. It returns when ctx ends.
// The call must be safe to repeat.
func (t *Transport) Run(ctx context.Context, c Call) (*script.Reply, error) {
	return t.repeatWriteOnNewMaster(ctx, func() (*script.Reply, error) { return t.run(ctx, c) })
}

func (t *Transport) run(ctx context.Context, c Call) (*script.Reply, error) {
	n, err := t.locate(ctx, c.Keys[0])
	if err != nil {
		return nil, err
	}
	b := n.batcherFor(c.Script.Grants)
	if !b.reserve(ctx) {
		return nil, rediserr.Queued(ctx.Err())
	}
	defer b.release()
	t.countSends(&c)
	reply, err := t.newReply(ctx, n, &c, t.detach(ctx, func() Result {
		return t.follow(ctx, n, &c, func() Result { return execAll(ctx, n.rdb, []Call{c}, b.replication)[0] })
	}))
	return &reply, err
}

// RunShared is like Run, but shares a round trip with concurrent calls if the node is busy.
func (t *Transport) RunShared(ctx context.Context, c Call) (*script.Reply, error) {
	return t.repeatWriteOnNewMaster(ctx, func() (*script.Reply, error) {
		n, err := t.locate(ctx, c.Keys[0])
		if err != nil {
			return nil, err
		}
		sent := c // A canceled attempt may still be using its copy.
		t.countSends(&sent)
		reply, err := t.newReply(ctx, n, &sent, t.detach(ctx, func() Result { return t.sendBatched(ctx, n, &sent, nil) }))
		return &reply, err
	})
}

// RunBatched runs c on n, in one request with concurrent calls if n is busy. It returns
// by the deadline of ctx. Once c is sent, it may ignore cancellation; see Interrupt.
//
// If piggyback is not nil, it is sent in the same round trip and its result is ignored.
// That requires CanPiggyback.
func (t *Transport) RunBatched(ctx context.Context, n *Node, c *Call, piggyback *Call) (script.Reply, error) {
	t.countSends(c)
	var res Result
	switch {
	case t.tasks.Stopped():
		res.Err = driver.ErrClosed
	case ctx.Err() != nil:
		res.Err = fmt.Errorf("%w: %w", driver.ErrUnavailable, rediserr.Readable(ctx.Err()))
	case t.honorsDeadline, piggyback == nil && t.cluster == nil && !t.hidesServers: // only the batcher sends
		res = t.sendBatched(ctx, n, c, piggyback)
		res.Err = t.handleError(res.Err)
	default:
		escaping := *c // keeps c off the heap in the other cases
		res = t.detach(ctx, func() Result { return t.sendBatched(ctx, n, &escaping, piggyback) })
	}
	return t.newReply(ctx, n, c, res)
}

func (t *Transport) sendBatched(ctx context.Context, n *Node, c *Call, piggyback *Call) Result {
	return t.follow(ctx, n, c, func() Result {
		switch {
		case c.op != nil && c.op.StandsIn:
			return n.standInBatcher.run(ctx, c)
		case piggyback == nil:
			return n.batcherFor(c.Script.Grants).run(ctx, c)
		case !n.batcher.reserve(ctx):
			return Result{Err: rediserr.Queued(ctx.Err())}
		}
		defer n.batcher.release()
		ctx := t.conns.track(ctx, c)
		defer t.conns.untrack(ctx)
		return c.execWith(ctx, n.rdb, piggyback)
	})
}

// CanPiggyback reports whether RunBatched accepts a second call. In a cluster that call
// could belong to another node, and the combined request does not wait for replicas.
func (t *Transport) CanPiggyback() bool { return t.cluster == nil && t.config.Replicas == 0 }

// detach calls send inside Do.
func (t *Transport) detach(ctx context.Context, send func() Result) Result {
	res, err := t.Do(ctx, func(context.Context) (Result, error) {
		res := send()
		return res, res.Err
	})
	res.Err = err
	return res
}

// follow calls send, which sends c, and follows a failover or a redirect.
func (t *Transport) follow(ctx context.Context, n *Node, c *Call, send func() Result) (res Result) {
	t.onMaster(ctx, n, c.Keys[0], func() bool {
		res.Err = t.onOpenConn(ctx, n, c.Keys[0], func() error { res = send(); return res.Err })
		if !fromReplica(res.Err) {
			return false
		}
		c.sends.undo()
		if c.Script.Pinned { // the new master needs a handshake first
			n.leaveReplica()
			res.Err = ErrMasterChanged
		}
		return !c.Script.Pinned
	})
	switch {
	case res.Err == nil:
	case redis.HasErrorPrefix(res.Err, "NOSCRIPT"):
		c.sends.undo()
	case rediserr.IsRedirect(res.Err):
		// Track c only now. After another error it may still be in flight in a batch, whose
		// connection must not be interrupted.
		ctx := t.conns.track(ctx, c)
		defer t.conns.untrack(ctx)
		results := []Result{res}
		t.followRedirects(ctx, []Call{*c}, results)
		return results[0]
	}
	return res
}

// newReply decodes a result whose error is already converted, and detects retries by go-redis.
func (t *Transport) newReply(ctx context.Context, n *Node, c *Call, res Result) (script.Reply, error) {
	sends := c.sends.count()
	if res.Err != nil {
		return script.Reply{}, t.retryIfReplaced(ctx, n, unknownIfSent(n.observe(ctx, res.Err), sends))
	}
	reply := script.NewReply(res.Value)
	reply.Time, reply.Importing, reply.Resent = res.time, res.importing, sends > 1
	return *reply, nil
}

// RunPipeline runs calls on n in one round trip. It returns when ctx ends. The calls
// must be safe to repeat, because all are sent again if one reaches a replica.
func (t *Transport) RunPipeline(ctx context.Context, n *Node, calls []Call) []Result {
	results, err := t.repeatOnNewMaster(ctx, func() ([]Result, error) { return t.runPipeline(ctx, n, calls), nil })
	if err != nil {
		return slices.Repeat([]Result{{Err: err}}, len(calls))
	}
	return results
}

func (t *Transport) runPipeline(ctx context.Context, n *Node, calls []Call) []Result {
	b := n.batcherFor(t.replication().appliesTo(calls))
	defer b.reserveOrBypass(ctx)() // released when ctx ends, even if the client is still blocked
	results, err := t.Do(ctx, func(ctx context.Context) (results []Result, _ error) {
		t.onMaster(ctx, n, calls[0].Keys[0], func() bool {
			err := t.onOpenConn(ctx, n, calls[0].Keys[0], func() error {
				results = n.execBesideUser(ctx, calls, b.replication)
				return results[0].Err
			})
			for i := range results {
				if results[i].Err != nil && hosts.IsClosed(err) {
					results[i].Err = err
				}
			}
			return slices.ContainsFunc(results, func(r Result) bool { return fromReplica(r.Err) })
		})
		t.followRedirects(ctx, calls, results)
		return results, nil
	})
	if err != nil {
		results = make([]Result, len(calls))
	}
	for i := range results {
		if len(calls[i].Keys) > 1 && results[i].Err != nil && rediserr.IsCrossSlot(results[i].Err) {
			n.MarkSharded()
		}
		results[i].Err = t.retryIfReplaced(ctx, n, cmp.Or(err, t.handleError(results[i].Err)))
	}
	_ = n.observe(ctx, results[0].Err)
	for i := range results {
		results[i].Err = n.blamePool(results[i].Err)
	}
	return results
}

// clientFor returns the client of n, with a longer ReadTimeout for a patient renewal.
func (n *Node) clientFor(ctx context.Context) dial.Client {
	if c, ok := n.rdb.(*redis.Client); ok && lockerr.IsPatient(ctx) && c.Options().ReadTimeout > 0 {
		return c.WithTimeout(lockerr.StepLimit(ctx, c.Options().ReadTimeout))
	}
	return n.rdb
}

// Query sends a plain read to n and follows a redirect. Unlike Do, it counts toward
// the node's limit of requests in flight.
func (t *Transport) Query[T any](ctx context.Context, n *Node, f func(context.Context, dial.Client) (T, error)) (T, error) {
	return t.repeatOnNewMaster(ctx, func() (T, error) {
		defer n.batcher.reserveOrBypass(ctx)()
		value, err := t.Do(ctx, func(ctx context.Context) (value T, err error) {
			t.purgeForRead(ctx, n)
			_ = t.onOpenConn(ctx, n, t.config.EpochKey, func() error { value, err = f(ctx, n.rdb); return err })
			if rediserr.IsRedirect(err) {
				return f(ctx, t.rdb)
			}
			return value, err
		})
		return value, t.retryIfReplaced(ctx, n, n.observe(ctx, err))
	})
}

// Members returns the node and the members of a sorted set.
func (t *Transport) Members(ctx context.Context, key string) (*Node, []string, error) {
	n, err := t.Route(ctx, key, NeedHandshake)
	if err != nil {
		return nil, nil, err
	}
	members, err := t.Query(ctx, n, func(ctx context.Context, rdb dial.Client) ([]string, error) {
		return rdb.ZRange(ctx, key, 0, -1).Result()
	})
	return n, members, err
}
