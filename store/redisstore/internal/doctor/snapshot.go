package doctor

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A snapshot is the state of one master. A map is empty if its command was refused.
type snapshot struct {
	addr             string
	node             string // the name in findings, if the store has several masters
	viaCluster       bool   // the store uses a cluster client
	viaSentinels     bool   // the store asks the sentinels whether its master is isolated
	wrapped          bool   // the store's client hides its servers
	noPause          bool
	acceptEviction   bool
	user             string
	requiredReplicas int
	fewestReplicas   int             // the number of healthy replicas that every master of the store has
	scripts          []script.Script // the lock scripts that may appear in the slow log

	service   service
	shards    []shard         // the servers that were found at addr
	proxied   bool            // a proxy or a wrapped cluster client chooses the server
	redirects bool            // the server refuses keys as a cluster node does
	unknown   map[string]bool // whether a refused command does not exist, by name

	info          serverinfo.Fields // INFO
	config        serverinfo.Fields // CONFIG GET
	clusterInfo   serverinfo.Fields // CLUSTER INFO
	crdtErr       error             // from CRDT.CONFIG; nil for an active-active database
	waitErr       error             // from WAIT
	watched       bool              // sentinels are subscribed to the server
	timeDenied    bool              // scripts may not call TIME
	slowLog       []redis.SlowLog
	slowLogDenied bool
	skew          transport.Skew   // relative to this machine
	replicaSkews  []transport.Skew // relative to the master
	replicas      []replicaState
}

// configNames lists the settings that INFO does not report. A server omits those that it
// does not support.
var configNames = []string{
	"save", "appendfsync", "stop-writes-on-bgsave-error", "min-replicas-to-write", "min-replicas-max-lag",
	"timeout", "active-replica", "multi-master", nodeTimeoutSetting,
}

// takeSnapshots returns a snapshot of the master at an address, or one of each shard if
// the address is that of a proxy.
func (d *Doctor) takeSnapshots(ctx context.Context, m transport.Master) ([]*snapshot, error) {
	rdb := m.Client
	common, err := d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) (*snapshot, error) {
		s, err := queryServer(ctx, rdb)
		if err == nil {
			s.shards, s.redirects, err = d.findShards(ctx, rdb)
		}
		return s, err
	})
	if err != nil {
		return nil, err
	}
	common.user, common.requiredReplicas = d.user(), d.Replicas
	common.noPause, common.acceptEviction = d.NoPause, d.AcceptEviction
	common.viaSentinels, common.wrapped = len(d.Sentinels.Addrs) > 0, d.Transport.HidesServers()
	common.service = serviceOf(common.info)
	common.watched = common.watched || m.Addr == "FailoverClient" // go-redis's name for such a client
	common.addr, common.viaCluster = m.Addr, d.Transport.IsCluster() || d.Transport.HidesServers()
	common.proxied = behindProxy(common.info, common.shards)
	if len(common.shards) == 0 { // no script has run
		common.shards = []shard{{}}
	}
	snapshots := make([]*snapshot, len(common.shards))
	for i, sh := range common.shards {
		s := *common
		switch {
		case len(s.shards) > 1:
			s.node = strings.TrimSpace(fmt.Sprintf("%s shard %d", s.addr, i+1))
			s.config, s.slowLogDenied = nil, true // they may be those of another shard
		case s.viaCluster:
			s.node = s.addr
		}
		if err := d.examineShard(ctx, rdb, sh, &s); err != nil {
			return nil, err
		}
		snapshots[i] = &s
	}
	return snapshots, nil
}

// examineShard completes s with the state that differs between shards.
func (d *Doctor) examineShard(ctx context.Context, rdb dial.Client, sh shard, s *snapshot) (err error) {
	if s.proxied {
		s.info, err = d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) (serverinfo.Fields, error) { return sh.info(ctx, rdb) })
		if err != nil {
			return err
		}
	}
	s.timeDenied, s.scripts = sh.timeDenied, d.lockScripts(s.info)
	s.skew, err = d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) (transport.Skew, error) { return measureClock(ctx, rdb, sh) })
	if addrs := s.info.ReplicaAddrs(); err == nil && len(addrs) > 0 && !s.proxied {
		var query sync.WaitGroup // so that a silent replica is waited for only once
		defer query.Wait()
		query.Go(func() { s.replicas = d.queryReplicas(ctx, rdb, addrs) })
		return d.measureReplicas(ctx, rdb, addrs, s)
	}
	return err
}

// measureReplicas adds the clocks of the replicas to s.
func (d *Doctor) measureReplicas(ctx context.Context, rdb dial.Client, addrs []string, s *snapshot) (err error) {
	s.replicaSkews, err = d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) ([]transport.Skew, error) {
		// A silent replica must not use up the request's time, or the master would get the blame.
		ctx, cancel := context.WithTimeout(ctx, d.Timeout/2)
		defer cancel()
		return d.Transport.MeasureSkews(ctx, rdb, addrs), nil
	})
	if rediserr.IsTimeout(err) && ctx.Err() == nil { // On a busy machine, both deadlines can pass.
		for _, addr := range addrs {
			s.replicaSkews = append(s.replicaSkews, transport.Skew{Addr: addr, Err: err})
		}
		return nil
	}
	return err
}

// queryServer reads a server's state in one round trip. It needs an authenticated
// connection, but tolerates the refusal of any single command.
func queryServer(ctx context.Context, rdb dial.Client) (*snapshot, error) {
	pipe := rdb.Pipeline()
	info, stats, cluster := pipe.Info(ctx), pipe.Info(ctx, "commandstats"), pipe.ClusterInfo(ctx)
	var config []*redis.MapStringStringCmd
	for _, name := range configNames {
		config = append(config, pipe.ConfigGet(ctx, name))
	}
	slowLog, now := pipe.SlowLogGet(ctx, 128), pipe.Do(ctx, "time")
	crdt := pipe.Do(ctx, "CRDT.CONFIG", "GET", "active-gc")
	wait := pipe.Do(ctx, "wait", 0, 1) // INFO does not tell whether it works
	const hello = "__sentinel__:hello"
	sentinels := pipe.PubSubNumSub(ctx, hello)
	if err := exec(ctx, pipe); err != nil {
		return nil, err
	}
	if redis.HasErrorPrefix(info.Err(), "NOAUTH") || redis.HasErrorPrefix(info.Err(), "BUSY") { // all commands have failed
		return nil, info.Err()
	}
	s := &snapshot{
		info:          serverinfo.Parse(info.Val() + "\n" + stats.Val()),
		config:        serverinfo.Fields{},
		clusterInfo:   serverinfo.Parse(cluster.Val()),
		watched:       sentinels.Val()[hello] > 0,
		crdtErr:       crdt.Err(),
		waitErr:       wait.Err(),
		unknown:       map[string]bool{},
		slowLog:       slowLog.Val(),
		slowLogDenied: slowLog.Err() != nil,
	}
	for _, cmd := range []redis.Cmder{info, config[0], slowLog, now} {
		s.unknown[cmd.Name()] = rediserr.IsUnknownCommand(cmd.Err())
	}
	for _, cmd := range config {
		maps.Copy(s.config, cmd.Val())
	}
	return s, nil
}

// exec sends a pipeline. It succeeds if every command has a reply, even an error reply.
func exec(ctx context.Context, pipe redis.Pipeliner) error {
	cmds, err := pipe.Exec(ctx) // a failed connection setup is reported only here
	for _, cmd := range cmds {
		if rediserr.IsReply(cmd.Err()) {
			err = nil
		} else if cmd.Err() != nil {
			return cmd.Err()
		}
	}
	return err
}

// lockScripts returns the lock scripts, including the acquire scripts that are pinned to
// the server's current and previous replication IDs.
func (d *Doctor) lockScripts(info serverinfo.Fields) []script.Script {
	set := d.Scripts
	scripts := []script.Script{set.Batch, set.Propose, set.Renew, set.Revoke, set.Inspect, script.Record}
	for _, id := range []string{info["master_replid"], info["master_replid2"]} {
		pinned := set.Batch.PinnedTo(id)
		scripts = append(scripts, pinned, pinned.GuardedBy(id))
	}
	return scripts
}
