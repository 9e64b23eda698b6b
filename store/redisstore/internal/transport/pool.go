package transport

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// After a failover behind a DNS name or a TCP proxy, only new connections reach the new
// master. The pooled ones lead to a replica or to a dead machine. The pool may belong to
// the user, so the transport cannot close them. It sends a probe on each instead, and
// go-redis closes a connection that replies READONLY or fails.

const (
	// A purge waits up to probePatience for one probe before it sends the next, and up to
	// purgePatience for all probes of a pool.
	probePatience = 25 * time.Millisecond
	purgePatience = 250 * time.Millisecond
	// maxResends limits how often one request is sent again on another connection.
	maxResends = 8
)

// observe marks the pool of n as stale if err, a converted error, shows that a connection
// has failed. It returns the result of blamePool.
func (n *Node) observe(ctx context.Context, err error) error {
	if err != nil && errors.Is(err, driver.ErrUnknown) && !errors.Is(ctx.Err(), context.Canceled) {
		n.stalePool.Store(true)
	}
	return n.blamePool(err)
}

// blamePool adds to a timeout that the user's pool is exhausted, if it is. go-redis says so only
// after its PoolTimeout, which by default is longer than a request lasts.
func (n *Node) blamePool(err error) error {
	if err == nil || !errors.Is(err, context.DeadlineExceeded) || !n.poolExhausted() {
		return err
	}
	limit, option := dial.PoolLimit(dial.OptionsOf(n.rdb))
	return fmt.Errorf("%w: all connections of the Redis client's pool (%d) are in use, which is its %s; if the application keeps them busy, give Holdfast a client of its own",
		err, limit, option)
}

// poolExhausted reports whether the pool is the user's, and all its connections are in use.
func (n *Node) poolExhausted() bool {
	o := dial.OptionsOf(n.rdb)
	if !n.borrowed || o == nil {
		return false
	}
	limit, _ := dial.PoolLimit(o)
	stats := n.poolStats(false)
	return int(stats.TotalConns)-int(stats.IdleConns) >= limit
}

// execBesideUser is like execAll. While the user's pool is exhausted it sends a pipeline, for which
// go-redis has a second pool with the same hooks. The server may refuse that a connection, so the
// request after a failed one waits for the first pool.
func (n *Node) execBesideUser(ctx context.Context, calls []Call, r replication) []Result {
	if !n.poolExhausted() || n.secondPoolFailed.Swap(false) {
		return execAll(ctx, n.clientFor(ctx), calls, r)
	}
	results := execPipelined(ctx, n.clientFor(ctx), calls, r)
	n.secondPoolFailed.Store(results[0].Err != nil)
	return results
}

// onMaster calls send, which reports whether its request reached a replica. Such a request
// has not run, so onMaster repeats it until it has been tried on a new connection.
func (t *Transport) onMaster(ctx context.Context, n *Node, key string, send func() (reachedReplica bool)) {
	resends := maxResends
	for {
		t.purge(ctx, n, key)
		if !send() {
			return
		}
		n.leaveReplica()
		if resends == 0 || ctx.Err() != nil {
			return
		}
		// go-redis has closed that connection, but the others may lead to the replica too.
		resends = min(resends-1, n.pooledConns())
	}
}

// leaveReplica records that a connection of n has led to a replica.
func (n *Node) leaveReplica() {
	n.master.Store(nil)
	n.stalePool.Store(true)
	n.mayFailOver.Store(true)
	n.masterLost.Store(true)
}

// purge takes unusable connections out of the pools of n, if they are marked as stale.
// Concurrent callers share one purge.
func (t *Transport) purge(ctx context.Context, n *Node, key string) {
	if !n.stalePool.Load() {
		return
	}
	select {
	case n.purging <- struct{}{}:
		defer func() { <-n.purging }()
	case <-ctx.Done():
		return
	}
	if n.stalePool.Load() {
		t.purgePools(ctx, n, key)
		n.stalePool.Store(ctx.Err() != nil)
	}
}

// purgeForRead prepares for plain reads. Unlike scripts, they succeed on a replica, so
// the pools are probed whenever a failover is possible.
func (t *Transport) purgeForRead(ctx context.Context, n *Node) {
	if n.mayFailOver.Load() || n.stalePool.Load() {
		t.purgePools(ctx, n, t.config.EpochKey)
	}
}

func (t *Transport) purgePools(ctx context.Context, n *Node, key string) {
	var wg sync.WaitGroup
	wg.Go(func() { t.purgePool(ctx, n, key, true) }) // go-redis can have a second pool for pipelines
	t.purgePool(ctx, n, key, false)
	wg.Wait()
}

// purgePool probes idle connections until a master replies or none is left. A probe that
// hangs keeps its connection out of the pool, so the next request opens a new one.
func (t *Transport) purgePool(ctx context.Context, n *Node, key string, pipelined bool) {
	size := n.poolStats(pipelined).IdleConns
	usable := make(chan bool, size)
	for range size {
		before := n.poolStats(pipelined)
		if before.IdleConns == 0 || !t.tasks.Go(func() { usable <- t.probe(n, key, pipelined) }) {
			return
		}
		for taken := false; !taken; {
			select {
			case ok := <-usable:
				if ok {
					return
				}
			case <-time.After(min(probePatience, purgePatience/time.Duration(size))):
				// On a busy machine, the probe may not have taken its connection yet.
				if now := n.poolStats(pipelined); now.IdleConns >= before.IdleConns && now.Hits == before.Hits {
					continue
				}
			case <-ctx.Done():
				return
			}
			taken = true
		}
	}
}

// probe reports whether the next pooled connection works and does not lead to a replica.
func (t *Transport) probe(n *Node, key string, pipelined bool) bool {
	ctx, cancel := context.WithTimeout(t.tasks.Context(), task.Timeout)
	defer cancel()
	cmd := noRetryCmd{Call{Script: script.Role, Keys: []string{key}}.eval(ctx)}
	if pipelined {
		pipe := n.rdb.Pipeline()
		_ = pipe.Process(ctx, cmd) // only queues the command
		_, _ = pipe.Exec(ctx)      // cmd holds the error
	} else {
		_ = n.rdb.Process(ctx, cmd)
	}
	if fromReplica(cmd.Err()) {
		n.masterLost.Store(true)
		return false
	}
	return !rediserr.Is(cmd.Err(), driver.ErrUnknown)
}

func (n *Node) pooledConns() int {
	return int(n.poolStats(false).TotalConns + n.poolStats(true).TotalConns)
}

func (n *Node) poolStats(pipelined bool) redis.PoolStats {
	stats := n.rdb.PoolStats()
	if stats != nil && pipelined {
		stats = (*redis.PoolStats)(stats.PipelineStats)
	}
	if stats == nil {
		return redis.PoolStats{}
	}
	return *stats
}

// fromReplica reports whether err is a replica's refusal, after which go-redis closes the
// connection.
func fromReplica(err error) bool { return err != nil && redis.IsReadOnlyError(err) }
