package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Another server can take over an address without notice, and its tokens must start in
// a later epoch. A client must therefore never apply one master's state to another.
// The handshake pins the batch script to the master's replication ID and loads it over
// the connection that reported the ID. Any other server replies NOSCRIPT, which causes
// a new handshake. So does each shard behind a proxy, until it has the script.

// ErrMasterChanged reports that a pinned script reached a server that does not have it.
// The script did not run.
var ErrMasterChanged = storeutil.Temporary("Redis master changed")

// An Epoch holds the arguments from which batch.lua computes the token epoch:
// max(Min, days since epochOrigin) + Offset.
type Epoch struct{ Min, Offset int64 }

func (e Epoch) text() string {
	if e == (Epoch{}) {
		return ""
	}
	return fmt.Sprint(e.Min, e.Offset)
}

// offsetFromNode as an Offset makes batch.lua read the offset from its cluster node.
const offsetFromNode = -1

// masterState is the result of a handshake. It is immutable once stored in a Node.
type masterState struct {
	serverStatus
	batch      script.Script
	key        string   // for which the handshake was made
	keys       []string // with which batch was loaded: key, unless the server refused it
	epoch      Epoch
	epochText  string // epoch as an argument
	epochErr   error  // if set, acquires fail, but existing holds are unaffected
	generation int64  // Transport.generation when the handshake started
	started    time.Time

	lifeKey       string // where lifeRecord was read
	shadowSetting string
}

// initMaster loads the batch script and reads the epoch in one round trip.
func (t *Transport) initMaster(ctx context.Context, conn dial.Commander, n *Node, m *masterState) error {
	if m.cluster && t.hidesServers {
		return t.initWrappedCluster(ctx, m)
	}
	m.batch, m.epoch = t.config.Batch, Epoch{Offset: 2 * m.configEpoch}
	identified := m.replicated && m.replID != ""
	if identified {
		m.batch = m.batch.PinnedTo(m.replID)
		// The pin is not enough if scripts are replicated or conn is not one connection.
		if (serverinfo.Older(m.version, "7.0") || t.hidesServers) && !m.infoDenied && (m.cluster || !n.Sharded()) {
			m.batch = m.batch.GuardedBy(m.replID)
		}
	} else if t.config.HeldLife != nil && m.run != "" {
		// After a restart, another client may load the script although it could not record the new life.
		m.batch = m.batch.PinnedTo(cmp.Or(m.replID, m.run))
	}
	// The mark shows that other clients use this server, so it probably has the script.
	// If not, NOSCRIPT causes a second handshake.
	if first := n.last.Load() == nil; first && m.mark == markExists && !m.replicated && t.config.Replicas == 0 {
		return nil
	}
	pipe := conn.Pipeline()
	load := noRetryCmd{Call{Script: m.batch, Keys: m.keys}.eval(ctx)}
	_ = pipe.Process(ctx, load) // only queues the command
	var epoch, wait *redis.Cmd
	if identified && !m.cluster {
		promoted := ""
		if m.promoted {
			promoted = "promoted" // see epoch.lua
		}
		epoch = pipe.Eval(ctx, script.Epoch.Text(), []string{t.config.EpochKey}, m.replID, daysSinceOrigin(m.micros), promoted)
	}
	if t.config.Replicas > 0 {
		wait = pipe.Do(ctx, "wait", 0, 1)
	}
	if err := cmp.Or(dial.Exec(ctx, pipe), load.Err()); err != nil {
		return err
	}
	if wait != nil && wait.Err() != nil {
		if !rediserr.IsReply(wait.Err()) {
			return wait.Err()
		}
		cause, _, _ := strings.Cut(wait.Err().Error(), ", with args")
		return fmt.Errorf("%w: cannot WAIT for replicas: %s; allow the WAIT command, or remove replicas", driver.ErrRefused, cause)
	}
	if epoch != nil {
		m.epoch.Min, m.epochErr = epoch.Int64()
	}
	return nil
}

// initWrappedCluster is initMaster for a cluster whose nodes the transport cannot address.
// The batch script then reads its node's epoch on each run, so it needs no pin.
func (t *Transport) initWrappedCluster(ctx context.Context, m *masterState) error {
	if t.config.Replicas > 0 {
		return fmt.Errorf("%w: a %T cannot send WAIT to the node of a lock, as Options.Replicas requires; pass the redis.ClusterClient that it wraps", driver.ErrRefused, t.rdb)
	}
	m.batch, m.epoch = t.config.Batch, Epoch{Offset: offsetFromNode}
	m.batch.Pinned = false
	// Earlier releases stored an epoch record in this setup, and tokens must not fall below it.
	record, err := t.rdb.Get(ctx, t.config.EpochKey).Result()
	if err != nil && !errors.Is(err, redis.Nil) && !redis.HasErrorPrefix(err, "NOPERM ") {
		return err
	}
	_, _ = fmt.Sscan(record, &m.epoch.Min) // 0 without a record
	return nil
}

// maxHandshakeAge limits the age of a master's state even while the master
// replies. It may have gained a replica, or a cluster slot and thus a later epoch.
const maxHandshakeAge = time.Minute

// validMaster returns the master state of n if it can still be used, and otherwise nil.
func (t *Transport) validMaster(n *Node) *masterState {
	m := n.master.Load()
	if m == nil || m.epochErr != nil || time.Since(m.started) >= maxHandshakeAge ||
		m.replicated && (m.generation != t.generation.Load() || !n.Clock.RecentlyVerified()) {
		return nil
	}
	return m
}

// handshakeValid reports whether an acquire can be sent without a new handshake.
func (t *Transport) handshakeValid(n *Node) bool {
	return t.validMaster(n) != nil && (n.topology.Load() != nil || !n.concurrent.Load())
}

// ResetHandshake forces a new handshake before the next acquire on n, unless one has
// started since a request that was sent at the given time.
func (n *Node) ResetHandshake(sent time.Time) {
	if m := n.master.Load(); m != nil && !m.started.After(sent) {
		n.master.CompareAndSwap(m, nil)
	}
}

// A token is the server's time in microseconds plus one hour per epoch.
const (
	microsPerHour = int64(time.Hour / time.Microsecond)
	microsPerDay  = 24 * microsPerHour
	epochOrigin   = 1767225600000000 // 2026-01-01, as in batch.lua
)

func daysSinceOrigin(micros int64) int64 { return max(0, (micros-epochOrigin)/microsPerDay) }

// lead returns how far tokens are ahead of the server's clock at the given time.
func (e Epoch) lead(micros int64) int64 {
	return (max(e.Min, daysSinceOrigin(micros)) + e.Offset) * microsPerHour
}

// GrantTime derives from a token the local time at which n granted it, or returns the
// zero time. It assumes the current epoch and a counter that was not ahead of the clock.
func (n *Node) GrantTime(token int64) time.Time {
	now := n.Clock.Now()
	m := n.master.Load()
	if m == nil || m.epoch.Offset == offsetFromNode {
		return time.Time{}
	}
	at := token - m.epoch.lead(now)
	if at > now+1000 || at <= 0 {
		return time.Time{}
	}
	return n.Clock.Local(at)
}
