package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Ping performs a handshake with the node of key and reports whether scripts are denied
// the TIME command. If that node of a cluster is down, any other master will do, because
// its locks are still usable. listTimeout limits the request that lists the masters.
func (t *Transport) Ping(ctx context.Context, key string, listTimeout time.Duration) (timeDenied bool, err error) {
	var status serverStatus
	n, err := t.locate(ctx, key)
	if err == nil {
		status, err = t.handshake(ctx, n)
	}
	if t.cluster == nil || !errors.Is(err, driver.ErrUnavailable) {
		return status.timeDenied, err
	}
	masters, _ := t.Masters(ctx, listTimeout)
	for _, m := range masters {
		if status, err := t.handshake(ctx, t.cluster.nodeFor(m)); err == nil {
			return status.timeDenied, nil
		}
	}
	return status.timeDenied, err
}

// ensureHandshake performs a handshake unless the last one is still valid. Concurrent
// callers share one handshake.
func (t *Transport) ensureHandshake(ctx context.Context, n *Node) error {
	if t.handshakeValid(n) {
		return nil
	}
	select {
	case n.handshaking <- struct{}{}:
		defer func() { <-n.handshaking }()
	case <-ctx.Done():
		return rediserr.Queued(ctx.Err())
	}
	if t.handshakeValid(n) {
		return nil
	}
	_, err := t.handshake(ctx, n)
	return rediserr.NotSent(err)
}

// handshake identifies the server of n, reads its clock and loads the acquire script.
func (t *Transport) handshake(ctx context.Context, n *Node) (serverStatus, error) {
	defer n.batcher.reserveOrBypass(ctx)()
	value, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		status, err := t.tryHandshake(ctx, n)
		if rediserr.Is(err, driver.ErrUnknown) && ctx.Err() == nil && !rediserr.IsTimeout(err) {
			status, err = t.tryHandshake(ctx, n) // the pooled connection may have been dead
		}
		return status, err
	})
	if err != nil {
		return serverStatus{}, err
	}
	status := value.(serverStatus)
	if status.shardedPubSub {
		t.sharded.Store(true)
	}
	if err := status.check(); err != nil {
		t.Invalidate()
		return status, err
	}
	return status, nil
}

func (t *Transport) tryHandshake(ctx context.Context, n *Node) (serverStatus, error) {
	conn, release := dial.Dedicated(n.rdb)
	defer release()
	generation, started := t.generation.Load(), time.Now()
	status, err := queryStatus(ctx, conn, t.cluster != nil)
	if err != nil {
		return status, err
	}
	n.Clock.UpdateVerified(status.micros)
	if status.check() != nil {
		return status, nil // handshake reports the error
	}
	if old := n.replID.Swap(&status.replID); status.replicated && (old == nil || *old != status.replID) {
		t.tasks.Go(t.config.OnNewMaster)
	}
	m, err := t.initMaster(ctx, conn, status)
	if err != nil {
		return status, err
	}
	m.generation, m.started = generation, started
	n.master.Store(m)
	return status, nil
}

// initMaster loads the acquire script and reads the epoch in one round trip.
func (t *Transport) initMaster(ctx context.Context, conn dial.Commander, s serverStatus) (*masterState, error) {
	m := &masterState{
		acquire: t.config.Acquire, epoch: Epoch{Offset: 2 * s.configEpoch},
		replicated: s.replicated, replicaAddrs: s.replicaAddrs,
	}
	if s.replicated && s.replID != "" {
		m.acquire = m.acquire.PinnedTo(s.replID)
		if serverinfo.Older(s.version, "7.0") {
			m.acquire = m.acquire.GuardedBy(s.replID)
		}
	}
	pipe := conn.Pipeline()
	load := pipe.Eval(ctx, m.acquire.Text, nil)
	var epoch *redis.Cmd
	if s.replicated && s.replID != "" && !s.cluster {
		promoted := ""
		if s.promoted {
			promoted = "promoted" // see epoch.lua
		}
		epoch = pipe.Eval(ctx, script.Epoch.Text, []string{t.config.EpochKey}, s.replID, daysSinceOrigin(s.micros), promoted)
	}
	var wait *redis.Cmd
	if t.config.Replicas > 0 {
		wait = pipe.Do(ctx, "wait", 0, 1)
	}
	if err := dial.Exec(ctx, pipe); err != nil {
		return nil, err
	}
	if err := load.Err(); err != nil {
		return nil, err
	}
	if wait != nil && wait.Err() != nil {
		return nil, fmt.Errorf("%w: cannot WAIT for replicas: %w; grant +wait or do not require replicas", driver.ErrRefused, rediserr.Opaque(wait.Err()))
	}
	if epoch != nil {
		m.epoch.Min, m.epochErr = epoch.Int64()
	}
	return m, nil
}
