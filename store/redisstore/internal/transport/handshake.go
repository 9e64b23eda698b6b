package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Health describes a master that has replied to Ping.
type Health struct {
	TimeDenied     bool // scripts may not call TIME
	Eviction       serverinfo.Eviction
	EvictionPolicy string
	CannotLock     error // why an acquire would fail now; reads and releases may still work
}

// Ping performs a handshake with the node of key. If that node of a cluster is down, any
// other master will do, because its locks are still usable. listTimeout limits the request
// that lists the masters.
func (t *Transport) Ping(ctx context.Context, key string, listTimeout time.Duration) (Health, error) {
	var m *masterState
	n, err := t.locate(ctx, key)
	if err == nil {
		m, err = t.repeatOnNewMaster(ctx, func() (*masterState, error) { return t.handshake(ctx, n, key) })
	}
	if err == nil {
		return t.health(m), nil
	}
	if t.cluster == nil || !errors.Is(err, driver.ErrUnavailable) {
		return Health{}, err
	}
	masters, _ := t.DoWithin(ctx, listTimeout, t.loadMasters)
	for _, master := range masters {
		if m, err := t.handshake(ctx, t.cluster.nodeFor(master.Client), key); err == nil {
			return t.health(m), nil
		}
	}
	return Health{}, err
}

func (t *Transport) health(m *masterState) Health {
	h := Health{TimeDenied: m.timeDenied, Eviction: m.eviction, EvictionPolicy: m.evictionPolicy, CannotLock: rediserr.Classify(cmp.Or(m.writeErr, m.epochErr), t.config.Source)}
	if have, want := len(m.replicas), t.config.Replicas; h.CannotLock == nil && m.replID != "" && have < want {
		h.CannotLock = fmt.Errorf("%w: %d of %d required replicas are connected; start the others", driver.ErrNotReplicated, have, want)
	}
	return h
}

// ensureHandshake performs a handshake unless the last one is still valid. Concurrent
// callers share one handshake.
func (t *Transport) ensureHandshake(ctx context.Context, n *Node, key string) error {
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
	_, err := t.handshake(ctx, n, key)
	return rediserr.NotSent(err)
}

// handshake identifies the master of n, reads its clock, and loads the batch script
// into the server that has key. It tries twice, because a pooled connection may be dead.
func (t *Transport) handshake(ctx context.Context, n *Node, key string) (*masterState, error) {
	defer n.batcher.reserveOrBypass(ctx)()
	first := ctx
	if n.mayFailOver.Load() && n.poolStats(false).IdleConns > 0 {
		var cancel context.CancelFunc
		first, cancel = context.WithTimeout(ctx, n.Patience())
		defer cancel()
	}
	m, err := t.tryHandshake(first, n, key)
	if timedOut := rediserr.IsTimeout(err); ctx.Err() == nil && (timedOut && first != ctx || !timedOut && errors.Is(err, driver.ErrUnknown)) {
		m, err = t.tryHandshake(ctx, n, key)
	}
	if err != nil {
		return nil, err
	}
	t.setMaster(n, m)
	return m, nil
}

func (t *Transport) tryHandshake(ctx context.Context, n *Node, key string) (*masterState, error) {
	m, err := t.Do(ctx, func(ctx context.Context) (m *masterState, err error) {
		t.onMaster(ctx, n, key, func() bool {
			dial.WithConn(ctx, n.rdb, func(conn dial.Commander, _ bool) { m, err = t.handshakeOn(ctx, conn, n, key) })
			return fromReplica(err)
		})
		if fromReplica(err) || errors.Is(err, ErrReplica) {
			t.Invalidate()
			return nil, ErrReplica
		}
		return m, err
	})
	return m, n.observe(ctx, err)
}

// handshakeOn performs the round trips of a handshake on one connection.
func (t *Transport) handshakeOn(ctx context.Context, conn dial.Commander, n *Node, key string) (*masterState, error) {
	m := &masterState{key: key, keys: []string{key}, generation: t.generation.Load(), started: time.Now()}
	statusKey := key
	if t.cluster == nil {
		// The shards behind a proxy have different replication IDs, and each change of ID
		// counts as a failover, so always ask the same shard.
		statusKey = t.config.EpochKey
	}
	if t.config.HeldLife != nil {
		m.lifeKey = t.firstLifeKey(n)
	}
	var err error
	if m.serverStatus, err = t.queryStatus(ctx, conn, statusKey, m.lifeKey); err != nil {
		return nil, err
	}
	n.Clock.Update(m.micros)
	if err := t.checkTopology(ctx, conn, n, m); err != nil {
		return nil, err
	}
	err = t.initMaster(ctx, conn, n, m)
	if redis.HasErrorPrefix(err, "NOSCRIPT") && !t.hidesServers {
		// The guard has found a second replication ID on the same connection.
		n.MarkSharded()
		err = t.initMaster(ctx, conn, n, m)
	}
	if keyRefused(err) {
		if m.keys = nil; t.initMaster(ctx, conn, n, m) == nil {
			return m, nil
		}
	}
	return m, err
}

// keyRefused reports whether a script was refused because of its key: the user may not
// access it, or a cluster node does not serve it now. Other locks may still work, and the
// servers that give these replies accept a script without keys.
func keyRefused(err error) bool {
	return rediserr.IsRedirect(err) || redis.HasErrorPrefix(err, "CLUSTERDOWN ") || redis.HasErrorPrefix(err, "NOPERM ")
}

// setMaster stores the result of a handshake and reports a new master.
func (t *Transport) setMaster(n *Node, m *masterState) {
	if m.shardedPubSub {
		t.shardedPubSub.Store(true)
	}
	if m.cluster && t.hidesServers {
		n.MarkSharded()
	}
	n.mayFailOver.Store(!m.cluster && (m.replicated || m.replID == ""))
	n.handshakeTime.Store(int64(time.Since(m.started)))
	for _, b := range n.batchers() {
		b.addLanes(b.limit.restart(m.spareConns))
	}
	m.epochText = m.epoch.text()
	old := n.last.Load()
	if t.config.HeldLife != nil {
		m.shadowSetting = t.shadowSetting(m, old)
		t.noteLife(n, m, old)
	}
	if t.config.OnReplicas != nil {
		t.config.OnReplicas(m.replicas, m.started)
	}
	n.last.Store(m)
	n.master.Store(m)
	n.Clock.markVerified()
	lost := n.masterLost.Swap(false)
	if changed := old == nil || old.replID != m.replID; changed && m.replicated || lost && (changed || m.replID == "") {
		t.tasks.Go(t.config.OnNewMaster)
	}
}
