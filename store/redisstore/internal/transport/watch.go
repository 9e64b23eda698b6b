package transport

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// watchInterval is how long WatchMaster trusts a master after its last verified reply.
const watchInterval = time.Second

// MayFailOver reports whether WatchMaster has a master to watch.
func (t *Transport) MayFailOver() bool { return t.single != nil && t.single.mayFailOver.Load() }

// MasterInUse reports whether the only server has recently shown that it is the master of the last handshake.
func (t *Transport) MasterInUse() bool {
	return t.single.master.Load() != nil && t.single.Clock.RecentlyVerified()
}

// WatchMaster checks in the background that the master is still the same, unless that is
// known or it cannot fail over. It must be called regularly while the store depends on
// messages, because a former master keeps its subscribers without telling them.
//
// A cluster needs no such check: its nodes end the subscriptions of slots that they lose.
func (t *Transport) WatchMaster() {
	n := t.single
	if !t.MayFailOver() || n.master.Load() != nil && n.Clock.verifiedWithin(watchInterval) || !n.watching.CompareAndSwap(false, true) {
		return
	}
	t.tasks.Go(func() {
		defer n.watching.Store(false)
		ctx, cancel := context.WithTimeout(t.tasks.Context(), task.Timeout)
		defer cancel()
		if m := n.master.Load(); m == nil || !t.sameMaster(ctx, n, m) {
			_ = t.ensureHandshake(ctx, n, t.config.EpochKey) // the next check retries
		}
	})
}

// CheckLife returns the life of n, the node of key. It asks the server if force is set or no recent
// reply has confirmed that life. It shares no request with other calls, which may hang on a
// server that has been replaced.
func (t *Transport) CheckLife(ctx context.Context, n *Node, key string, force bool) (*Life, error) {
	m := n.master.Load()
	confirmed := !force && n.Clock.verifiedWithin(watchInterval) && !n.Sharded()
	// The server may have begun to evict, or gained a slot in which other clients look for its record.
	outdated := m == nil || time.Since(m.started) >= maxHandshakeAge || m.lifeKey != t.firstLifeKey(n)
	if outdated || !confirmed && !t.sameMaster(ctx, n, m) {
		if t.cluster == nil {
			key = t.config.EpochKey
		}
		if _, err := t.handshake(ctx, n, key); err != nil {
			return nil, err
		}
	}
	return t.settle(ctx, n)
}

// sameMaster runs the pinned batch script without operations, which succeeds only on the master
// that m describes. Unless that is still in the same life, it discards m.
func (t *Transport) sameMaster(ctx context.Context, n *Node, m *masterState) bool {
	ctx, cancel := context.WithTimeout(ctx, n.Patience())
	defer cancel()
	defer n.batcher.reserveOrBypass(ctx)()
	call, life := Call{Script: m.batch, Keys: m.keys}, n.KnownLife()
	if life != nil {
		call.Keys, call.Args = []string{life.key}, []any{""}
	}
	record, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		cmd := noRetryCmd{call.evalSHA(ctx)}
		if _ = n.rdb.Process(ctx, cmd); fromReplica(cmd.Err()) {
			n.leaveReplica()
		}
		return cmd.Result()
	})
	switch {
	case n.observe(ctx, err) != nil:
		n.masterLost.Store(true)
	case life != nil && record != life.record:
		life.outdated.Store(true)
	default:
		n.Clock.markVerified()
		return true
	}
	n.master.CompareAndSwap(m, nil)
	return false
}

// ReplicationInfo returns the reply of n to INFO replication.
func (t *Transport) ReplicationInfo(ctx context.Context, n *Node) (string, error) {
	return t.repeatOnNewMaster(ctx, func() (string, error) {
		info, err := t.Do(ctx, func(ctx context.Context) (string, error) { return n.rdb.Info(ctx, "replication").Result() })
		return info, n.observe(ctx, err)
	})
}

// Patience returns how long a request that is safe to repeat waits on a pooled connection
// before a new one is tried. A master that has failed may never reply.
func (n *Node) Patience() time.Duration {
	return 400*time.Millisecond + 2*time.Duration(n.handshakeTime.Load())
}
