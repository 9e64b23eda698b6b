// Package transport delivers requests to Redis. It routes keys to servers, batches
// concurrent scripts, follows cluster redirects, waits for replicas and detects
// failovers. Requests fail with the errors of package driver.
//
// A caller first finds a [Node] with [Transport.Route] or [Transport.Partition], and
// then sends its request with one of these methods:
//
//   - [Transport.Acquire] and [Transport.Release], the hot path, or [Transport.RunBatched]
//     for the proposals of a quorum.
//   - [Transport.RunPipeline] for scripts that cover many locks, such as renewals.
//   - [Transport.Run] for infrequent scripts. It does its own routing.
//   - [Transport.Query] and [Transport.Do] for plain commands.
//
// All but RunBatched and Do wait while Sentinel fails over; see sendUnlessPaused.
//
// No mutex of this package is held while another is acquired or a callback runs.
package transport

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Config configures a Transport.
type Config struct {
	// Source says who created the client. A user's client may retry requests by itself.
	Source rediserr.Source

	Batch    script.Script // loaded into each master by the handshake
	Keys     keyspace.Keys
	EpochKey string
	MarkKey  string // empty if the store keeps no token mark

	// HeldLife returns the ID of a life in which the client has acquired locks that are now on a
	// node, or "". It is nil on the node of a quorum, which has neither lives nor shadows.
	HeldLife func(*Node) string
	NoPause  bool // a new Life has no PauseEnd

	Replicas        int // number of replicas that must acknowledge a grant
	ReplicasTimeout time.Duration

	// Failover holds requests back while the master is being replaced. It may be nil.
	Failover Failover

	// OnNewMaster is called in a new goroutine when a handshake finds that another
	// server may have become the master.
	OnNewMaster func()
	// OnClusterChange is called when the slot map may have changed. It must not block.
	OnClusterChange func()
	// OnNewLife is called when a node has another Life. It must not block.
	OnNewLife func()
	// OnReplicas is called with the replicas that a handshake has found, and the time of its
	// request. It may be nil, and must not block.
	OnReplicas func([]serverinfo.Replica, time.Time)
}

// A Transport sends the requests of one store. It is safe for concurrent use.
type Transport struct {
	config         Config
	rdb            dial.Client
	tasks          *task.Group
	honorsDeadline bool // calls on rdb return at their context's deadline
	hidesServers   bool // see HidesServers
	uncheckedPool  bool // see onOpenConn

	unpinned    script.Script // see unpinnedCopy
	shadowIndex string

	single  *Node          // nil for a cluster
	cluster *clusterRouter // nil for a single server
	conns   *connTracker   // nil for a user's client

	generation    atomic.Int64 // incremented by Invalidate
	shardedPubSub atomic.Bool
}

// New returns a Transport that uses rdb until tasks is stopped. It sends no request.
// Unless rdb is the user's, it must not have connected yet.
func New(rdb redis.UniversalClient, tasks *task.Group, config Config) *Transport {
	t := &Transport{config: config, rdb: rdb, tasks: tasks, unpinned: unpinnedCopy(config.Batch), shadowIndex: config.Keys.ShadowIndex()}
	t.uncheckedPool = config.Source == rediserr.FromClient || runtime.GOOS == "windows"
	if config.Source != rediserr.FromClient {
		t.conns = trackConns(rdb) // its connections also make fewer system calls
	}
	if _, ok := rdb.(clusterClient); ok {
		t.cluster = newClusterRouter(rdb, t.newNode)
	} else {
		t.single, t.hidesServers = t.newNode(rdb), dial.HasSeveralServers(rdb)
	}
	switch c := rdb.(type) {
	case *redis.Client:
		t.honorsDeadline = c.Options().ContextTimeoutEnabled
	case *redis.ClusterClient:
		t.honorsDeadline = c.Options().ContextTimeoutEnabled
	}
	return t
}

// IsCluster reports whether the client is a cluster client.
func (t *Transport) IsCluster() bool { return t.cluster != nil }

// HidesServers reports whether the client wraps a cluster client. It then routes commands
// by their keys, but the transport cannot address a particular server.
func (t *Transport) HidesServers() bool { return t.hidesServers }

// MayMissMessages reports whether a subscription may be on another server than the lock.
func (t *Transport) MayMissMessages() bool { return t.single != nil && t.single.Sharded() }

// ShardedPubSub reports whether a handshake has found a cluster that supports SPUBLISH.
func (t *Transport) ShardedPubSub() bool { return t.shardedPubSub.Load() }

// Invalidate records a failure that may indicate a failover. Replicated masters then
// need a new handshake. It also reloads a cluster's slot map, which go-redis does after
// a redirect but not after a timeout.
func (t *Transport) Invalidate() {
	t.generation.Add(1)
	if t.cluster != nil {
		t.cluster.clearHints()
		t.cluster.client.(clusterClient).ReloadState(t.tasks.Context())
		t.config.OnClusterChange()
	}
}

// Do runs f and converts its error. It uses a new goroutine so that it can return as
// soon as ctx ends: go-redis ignores cancellation while it waits for a reply.
func (t *Transport) Do[T any](ctx context.Context, f func(context.Context) (T, error)) (none T, err error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	started := t.tasks.Go(func() {
		stack.Grow()
		value, err := f(ctx)
		done <- result{value, err}
	})
	if !started {
		return none, driver.ErrClosed
	}
	select {
	case r := <-done:
		lockerr.Progress(ctx)
		return r.value, t.handleError(r.err)
	case <-ctx.Done():
		t.Invalidate()
		return none, fmt.Errorf("%w: %w", driver.ErrUnknown, rediserr.Readable(ctx.Err()))
	case <-t.tasks.Context().Done():
		return none, driver.ErrClosed
	}
}

// DoWithin is like Do, with a time limit that its error names.
func (t *Transport) DoWithin[T any](ctx context.Context, timeout time.Duration, f func(context.Context) (T, error)) (value T, err error) {
	err = lockerr.Request(timeout).Do(ctx, func(ctx context.Context) (err error) {
		value, err = t.Do(ctx, f)
		return err
	})
	return value, err
}

// handleError converts err to a driver error, and calls Invalidate if err may indicate
// a failover.
func (t *Transport) handleError(err error) error {
	switch {
	case err == nil:
		return nil
	case t.tasks.Stopped():
		return driver.ErrClosed
	case redis.HasErrorPrefix(err, "NOSCRIPT"):
		return ErrMasterChanged
	case errors.Is(err, driver.ErrRefused), errors.Is(err, driver.ErrClosed), errors.Is(err, driver.ErrUnknown):
		return err
	case errors.Is(err, driver.ErrUnavailable), errors.Is(err, driver.ErrNotReplicated): // already converted
		t.Invalidate()
		return err
	case (t.cluster != nil || t.hidesServers) && (rediserr.IsRedirect(err) || redis.HasErrorPrefix(err, "CLUSTERDOWN ")):
		t.Invalidate()
		t.RecordRedirect(err)
		return newUnstableError(err, t.config.Source)
	case errors.Is(err, redis.ErrClusterTopologyUnhealthy):
		t.Invalidate()
		return fmt.Errorf("%w: the lock's master has failed, and the cluster has not replaced it yet", driver.ErrUnavailable)
	case t.cluster != nil && errors.Is(err, redis.ErrClosed) && !t.cluster.clientClosed():
		t.Invalidate()
		return fmt.Errorf("%w: the node has left the cluster", driver.ErrUnavailable)
	}
	err = rediserr.Classify(err, t.config.Source)
	if !lockerr.IsPermanentRefusal(err) {
		t.Invalidate()
	}
	return err
}
