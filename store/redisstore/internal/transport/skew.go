package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// skewCheckInterval is how often replica clocks are measured while locks are in use.
const skewCheckInterval = time.Minute

// A Skew is the measured difference between a server's clock and a reference clock.
type Skew struct {
	Addr        string        // set for replicas
	Ahead       time.Duration // negative if the server is behind
	Uncertainty time.Duration // half of the round-trip time
	Err         error         // if set, the durations are zero
}

// EarlyExpiry returns how much earlier a lock on n may expire after a failover. Redis
// expires keys by the current master's wall clock, and a replica's clock may be ahead.
// The value is measured in the background and is zero until then.
func (t *Transport) EarlyExpiry(n *Node) time.Duration {
	if m := n.master.Load(); m != nil && m.replicated && dial.OptionsOf(n.rdb) != nil {
		now, last := time.Now().UnixNano(), n.skewCheckedAt.Load()
		if now-last > int64(skewCheckInterval) && n.skewCheckedAt.CompareAndSwap(last, now) {
			t.tasks.Go(func() { t.refreshSkews(n, m) })
		}
	}
	if skews := n.skews.Load(); skews != nil {
		return maxAhead(*skews)
	}
	return 0
}

func (t *Transport) refreshSkews(n *Node, m *masterState) {
	ctx, cancel := context.WithTimeout(t.tasks.Context(), task.Timeout)
	defer cancel()
	_ = t.ensureHandshake(ctx, n, m.key) // on failure, use the previous list of replicas
	if m = n.master.Load(); m == nil {   // the master has just changed
		return
	}
	skews := t.replicaSkews(ctx, n, m.replicaAddrs)
	if previous := n.skews.Load(); previous != nil {
		keepLastKnown(skews, *previous)
	} else if slices.ContainsFunc(skews, func(s Skew) bool { return rediserr.IsTimeout(s.Err) }) {
		// There is no earlier value to keep, so the replica would pass for synchronized
		// during a whole interval.
		defer n.skewCheckedAt.Store(0)
	}
	n.skews.Store(&skews)
}

// MeasureSkews compares the clocks of replicas with that of their master. It is for use
// inside Do, and bypasses the queues.
func (t *Transport) MeasureSkews(ctx context.Context, master dial.Client, replicaAddrs []string) []Skew {
	return t.replicaSkews(ctx, t.newNode(master), replicaAddrs)
}

// replicaSkews compares the clocks of replicas with their master's. The addresses come
// from the master and may be unreachable from this machine.
func (t *Transport) replicaSkews(ctx context.Context, master *Node, addrs []string) []Skew {
	skews := make([]Skew, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() {
			skews[i] = t.replicaSkew(ctx, master, addr)
			skews[i].Addr = addr
		})
	}
	wg.Wait()
	return skews
}

// replicaSkew samples both clocks several times and uses the fastest pair of replies.
func (t *Transport) replicaSkew(ctx context.Context, master *Node, addr string) (best Skew) {
	replica, err := dial.NewReplicaClient(master.rdb, addr)
	if err != nil {
		return Skew{Err: err}
	}
	defer replica.Close()
	sampleMaster := func() (Skew, error) {
		if !master.batcher.reserve(ctx) {
			return Skew{}, ctx.Err()
		}
		defer master.batcher.release()
		return t.sampleMasterClock(ctx, master.rdb)
	}
	for range 4 {
		m, err := sampleMaster()
		if err != nil {
			return Skew{Err: err}
		}
		r, err := t.sampleClock(ctx, replica)
		if err != nil {
			return Skew{Err: err}
		}
		if u := m.Uncertainty + r.Uncertainty; best.Uncertainty == 0 || u < best.Uncertainty {
			best = Skew{Ahead: r.Ahead - m.Ahead, Uncertainty: u}
		}
	}
	return best
}

// sampleMasterClock is like sampleClock, but prefers a script, because a proxy may answer
// TIME itself.
func (t *Transport) sampleMasterClock(ctx context.Context, rdb dial.Client) (Skew, error) {
	if t.cluster != nil {
		return t.sampleClock(ctx, rdb)
	}
	sent := time.Now()
	micros, err := rdb.Eval(ctx, script.Clock.Text(), []string{t.config.EpochKey}).Int64()
	if err != nil {
		return t.sampleClock(ctx, rdb)
	}
	return newSkew(sent, time.UnixMicro(micros)), nil
}

// sampleClock compares a server's clock with the local clock once.
func (t *Transport) sampleClock(ctx context.Context, rdb dial.Client) (Skew, error) {
	sent := time.Now()
	at, err := rdb.Time(ctx).Result()
	return newSkew(sent, at), rediserr.Classify(err, t.config.Source)
}

// newSkew evaluates the time in a reply that has just arrived.
func newSkew(sent, at time.Time) Skew {
	half := time.Since(sent) / 2
	return Skew{Ahead: at.Sub(sent.Add(half)), Uncertainty: half}
}

// keepLastKnown replaces failed measurements with previous ones, because an unreachable
// replica may still be ahead.
func keepLastKnown(skews, previous []Skew) {
	for i, s := range skews {
		j := slices.IndexFunc(previous, func(p Skew) bool { return p.Addr == s.Addr })
		if s.Err != nil && j >= 0 {
			skews[i] = previous[j]
		}
	}
}

// maxAhead returns an upper bound on how far any clock is ahead. It ignores skews that
// are within their uncertainty.
func maxAhead(skews []Skew) (bound time.Duration) {
	for _, s := range skews {
		if s.Ahead > s.Uncertainty {
			bound = max(bound, s.Ahead+s.Uncertainty)
		}
	}
	return bound
}
