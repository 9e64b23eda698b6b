package transport

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// ErrReplica reports that the server is a replica and cannot grant locks.
var ErrReplica = fmt.Errorf("%w %w: the server is a replica; connect to its master", driver.ErrRefused, driver.ErrTemporary)

// serverStatus holds the facts that a handshake reads from a server.
type serverStatus struct {
	micros     int64  // the server's time
	version    string // empty if not reported
	isReplica  bool
	timeDenied bool // scripts may not call TIME

	replID       string // changes whenever a server becomes master
	promoted     bool   // the server has taken over from another master
	replicated   bool   // a failover is possible: the server has or had replicas, or was one
	replicaAddrs []string

	cluster       bool
	shardedPubSub bool
	configEpoch   int64
}

// queryStatus reads a server's status in one round trip. Only TIME and EVAL must
// succeed, because many managed services deny INFO.
func queryStatus(ctx context.Context, conn dial.Commander, viaCluster bool) (serverStatus, error) {
	pipe := conn.Pipeline()
	now := pipe.Time(ctx)
	serverCmd := pipe.Info(ctx, "server")
	replCmd := pipe.Info(ctx, "replication")
	shardProbe, clusterCmd := redis.NewCmd(ctx, "pubsub", "shardnumsub"), redis.NewStringCmd(ctx)
	if viaCluster {
		_ = pipe.Process(ctx, shardProbe) // only queues the command
		clusterCmd = pipe.ClusterInfo(ctx)
	}
	timeProbe := pipe.Eval(ctx, script.TimeProbe, nil)
	if err := dial.Exec(ctx, pipe); err != nil {
		return serverStatus{}, err
	}
	if err := now.Err(); err != nil {
		return serverStatus{}, err
	}
	if err := timeProbe.Err(); err != nil {
		return serverStatus{}, err
	}
	timeAllowed, _ := timeProbe.Int()
	server, repl := serverinfo.Parse(serverCmd.Val()), serverinfo.Parse(replCmd.Val())
	s := serverStatus{
		micros:       now.Val().UnixMicro(),
		version:      server["redis_version"],
		isReplica:    repl["role"] == "slave",
		timeDenied:   timeAllowed == 0,
		replID:       repl["master_replid"],
		promoted:     repl.Promoted(),
		replicaAddrs: repl.ReplicaAddrs(),
		configEpoch:  serverinfo.Parse(clusterCmd.Val()).Int("cluster_my_epoch"),
	}
	// A cluster client can also be used for a standalone master and its replicas.
	s.cluster = viaCluster && server["redis_mode"] != "standalone"
	s.shardedPubSub = s.cluster && shardProbe.Err() == nil
	// Redis keeps the backlog while disconnected replicas may still return.
	s.replicated = s.cluster || s.promoted || len(s.replicaAddrs) > 0 || repl["repl_backlog_active"] == "1"
	return s, nil
}

// check returns an error if the server cannot grant locks.
func (s serverStatus) check() error {
	if s.version != "" && serverinfo.Older(s.version, serverinfo.MinVersion) {
		return fmt.Errorf("%w: Redis %s is not supported; use %s or newer", driver.ErrRefused, s.version, serverinfo.MinVersion)
	}
	if s.isReplica {
		return ErrReplica
	}
	return nil
}
