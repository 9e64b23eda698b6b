package doctor

import (
	"context"
	"errors"
	"maps"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A snapshot is the state of one master. A map is empty if its command was refused.
type snapshot struct {
	clusterAddr      string // the address, if the store uses a cluster client
	standaloneAddr   string // the address otherwise
	user             string
	requiredReplicas int
	scripts          []script.Script // the lock scripts that may appear in the slow log

	info          serverinfo.Fields // INFO
	config        serverinfo.Fields // CONFIG GET
	clusterInfo   serverinfo.Fields // CLUSTER INFO
	crdtErr       error             // from CRDT.CONFIG; nil for an active-active database
	timeDenied    bool              // scripts may not call TIME
	slowLog       []redis.SlowLog
	slowLogDenied bool
	skew          transport.Skew   // relative to this machine
	replicaSkews  []transport.Skew // relative to the master
}

// configNames lists the settings that INFO does not report. A server omits those that it
// does not support.
var configNames = []string{
	"save", "appendfsync", "stop-writes-on-bgsave-error", "min-replicas-to-write", "min-replicas-max-lag",
	"timeout", "active-replica", "multi-master",
}

func (d *Doctor) takeSnapshot(ctx context.Context, rdb *redis.Client) (*snapshot, error) {
	value, err := d.do(ctx, func(ctx context.Context) (any, error) { return queryServer(ctx, rdb) })
	if err != nil {
		return nil, err
	}
	s := value.(*snapshot)
	s.user, s.scripts, s.requiredReplicas = d.user(), d.lockScripts(s.info), d.Replicas
	if addr := rdb.Options().Addr; d.Transport.IsCluster() {
		s.clusterAddr = addr
	} else {
		s.standaloneAddr = addr
	}
	value, err = d.do(ctx, func(ctx context.Context) (any, error) {
		own, replicas := d.Transport.MeasureSkews(ctx, rdb, s.info.ReplicaAddrs())
		return append([]transport.Skew{own}, replicas...), own.Err
	})
	if err != nil && !errors.Is(err, driver.ErrRefused) { // checkPermissions reports a denied TIME
		return nil, err
	}
	if skews, _ := value.([]transport.Skew); err == nil {
		s.skew, s.replicaSkews = skews[0], skews[1:]
	}
	return s, nil
}

// queryServer reads a server's state in one round trip. It needs an authenticated
// connection, but tolerates the refusal of any single command.
func queryServer(ctx context.Context, rdb *redis.Client) (*snapshot, error) {
	pipe := rdb.Pipeline()
	info, stats, cluster := pipe.Info(ctx), pipe.Info(ctx, "commandstats"), pipe.ClusterInfo(ctx)
	var config []*redis.MapStringStringCmd
	for _, name := range configNames {
		config = append(config, pipe.ConfigGet(ctx, name))
	}
	slowLog, timeProbe := pipe.SlowLogGet(ctx, 128), pipe.Eval(ctx, script.TimeProbe, nil)
	crdt := pipe.Do(ctx, "CRDT.CONFIG", "GET", "active-gc")
	if err := dial.Exec(ctx, pipe); err != nil {
		return nil, err
	}
	if redis.HasErrorPrefix(info.Err(), "NOAUTH") || redis.HasErrorPrefix(info.Err(), "BUSY") { // all commands have failed
		return nil, info.Err()
	}
	s := &snapshot{
		info:          serverinfo.Parse(info.Val() + "\n" + stats.Val()),
		config:        serverinfo.Fields{},
		clusterInfo:   serverinfo.Parse(cluster.Val()),
		crdtErr:       crdt.Err(),
		timeDenied:    timeProbe.Val() == int64(0),
		slowLog:       slowLog.Val(),
		slowLogDenied: slowLog.Err() != nil,
	}
	for _, cmd := range config {
		maps.Copy(s.config, cmd.Val())
	}
	return s, nil
}

// lockScripts returns the lock scripts, including the acquire scripts that are pinned to
// the server's current and previous replication IDs.
func (d *Doctor) lockScripts(info serverinfo.Fields) []script.Script {
	set := d.Scripts
	scripts := []script.Script{set.Acquire, set.Propose, set.Renew, set.Release, set.Revoke, set.Inspect, script.Record}
	for _, id := range []string{info["master_replid"], info["master_replid2"]} {
		pinned := set.Acquire.PinnedTo(id)
		scripts = append(scripts, pinned, pinned.GuardedBy(id))
	}
	return scripts
}
