package transport

import (
	"context"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Some proxies run a script on the shard of its first key and ignore the other keys. A call
// for several locks would then create locks on the wrong shard, where they exclude nobody.
// Such calls therefore need evidence that there is only one server: INFO, and scripts for
// many different keys, must all report the same run ID.

// shardProbes is the number of keys to try. With two equal shards, the chance that all
// reach the same one is 2^-31.
const shardProbes = 32

// A topology is the result of probeShards.
type topology struct {
	runID      string // of the server that was probed
	standalone bool
}

// Standalone reports whether n has been shown to be one server that accepts any keys in
// one script.
func (n *Node) Standalone() bool {
	known := n.topology.Load()
	return known != nil && known.standalone && !n.Sharded()
}

// UsesMark reports whether scripts on n get the key of the token mark.
func (n *Node) UsesMark() bool { return n.usesMark.Load() && !n.Sharded() }

// checkTopology probes n, once per run of the server, if the result is needed to merge
// calls or to create the mark. An existing mark shows that another client has done so,
// which spares short-lived clients the requests.
func (t *Transport) checkTopology(ctx context.Context, conn dial.Commander, n *Node, m *masterState) error {
	known := n.topology.Load()
	switch {
	case known != nil && known.runID == m.runID:
	case m.cluster || m.runID == "" || m.infoDenied || n.Sharded():
		known = &topology{runID: m.runID}
	case n.concurrent.Load() || m.mark == markMissing:
		standalone, err := t.probeShards(ctx, conn, m.runID)
		if err != nil {
			return err
		}
		known = &topology{m.runID, standalone}
	default:
		known = nil
	}
	n.topology.Store(known)
	n.usesMark.Store(!m.cluster && m.mark == markExists || m.mark == markMissing && n.Standalone())
	return nil
}

// probeShards reports whether all keys seem to be on the server with the given run ID.
func (t *Transport) probeShards(ctx context.Context, conn dial.Commander, runID string) (bool, error) {
	pipe := conn.Pipeline()
	direct := pipe.Info(ctx, "server")
	probes := make([]*redis.Cmd, shardProbes)
	for i := range probes {
		keys := []string{t.config.Keys.Prefix + "{hf:probe" + strconv.Itoa(i) + "}"}
		if i == 0 { // a server may refuse keys of different slots even if it has them all
			keys = append(keys, t.config.EpochKey)
		}
		probes[i] = Call{Script: script.RunID, Keys: keys}.eval(ctx)
		_ = pipe.Process(ctx, noRetryCmd{probes[i]}) // only queues the command
	}
	if err := dial.Exec(ctx, pipe); err != nil {
		return false, err
	}
	info := serverinfo.Parse(direct.Val())
	same := info["run_id"] == runID && info.Mode() == "standalone"
	for _, probe := range probes {
		if err := probe.Err(); err != nil && !rediserr.IsReply(err) {
			return false, err
		}
		same = same && probe.Val() == runID
	}
	return same, nil
}
