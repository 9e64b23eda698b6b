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
		if m := n.master.Load(); m != nil {
			if t.sameMaster(ctx, n, m) {
				return
			}
			n.master.CompareAndSwap(m, nil)
		}
		_ = t.ensureHandshake(ctx, n, t.config.EpochKey) // the next check retries
	})
}

// sameMaster runs the pinned batch script without arguments, which succeeds only on the
// master that m describes.
func (t *Transport) sameMaster(ctx context.Context, n *Node, m *masterState) bool {
	ctx, cancel := context.WithTimeout(ctx, n.patience())
	defer cancel()
	defer n.batcher.reserveOrBypass(ctx)()
	_, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		cmd := noRetryCmd{Call{Script: m.batch, Keys: m.keys}.evalSHA(ctx)}
		if _ = n.rdb.Process(ctx, cmd); fromReplica(cmd.Err()) {
			n.leaveReplica()
		}
		return nil, cmd.Err()
	})
	if n.observe(ctx, err) != nil {
		n.masterLost.Store(true)
		return false
	}
	n.Clock.markVerified()
	return true
}

// patience returns how long a request that is safe to repeat waits on a pooled connection
// before a new one is tried. A master that has failed may never reply.
func (n *Node) patience() time.Duration {
	return 400*time.Millisecond + 2*time.Duration(n.handshakeTime.Load())
}
