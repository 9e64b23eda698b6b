package transport

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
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

// ErrReplica reports that the server is a replica and cannot grant locks.
var ErrReplica = storeutil.Temporary("the server is a replica; connect to its master")

// serverStatus holds the facts that a handshake reads from a server.
type serverStatus struct {
	micros     int64  // the server's time
	version    string // empty if not reported
	runID      string // empty if not reported
	mark       markState
	timeDenied bool  // scripts may not call TIME
	infoDenied bool  // scripts may not call INFO
	writeErr   error // the reply with which the server refuses writes
	spareConns int   // how many more connections it accepts; 0 if not reported

	replID       string // changes whenever a server becomes master
	promoted     bool   // the server has taken over from another master
	replicated   bool   // a failover is possible: the server has or had replicas, or was one
	replicas     []serverinfo.Replica
	replicaAddrs []string

	run         string // changes with a restart or a promotion; empty if the run ID is unknown
	latestStart int64  // the run began before this time, in server milliseconds; 0 if unknown
	lifeRecord  string // see life.lua

	eviction       serverinfo.Eviction
	evictionPolicy string

	cluster       bool
	shardedPubSub bool
	configEpoch   int64
}

// A markState is what status.lua has found out about the token mark. It is empty if the
// mark cannot be used.
type markState string

const (
	markExists  markState = "exists"
	markMissing markState = "missing"
)

// queryStatus reads the status of the server that has key, usually in one round trip.
// Only EVAL and TIME must succeed, because many managed services deny INFO.
func (t *Transport) queryStatus(ctx context.Context, conn dial.Commander, key, lifeKey string) (s serverStatus, err error) {
	routesByKey := t.cluster != nil || t.hidesServers
	pipe := conn.Pipeline()
	statusCmd := Call{Script: script.Status, Keys: []string{key}, Args: []any{t.config.MarkKey, lifeKey}}.eval(ctx)
	_ = pipe.Process(ctx, noRetryCmd{statusCmd}) // only queues the command
	shardProbe, clusterCmd := redis.NewCmd(ctx, "pubsub", "shardnumsub"), redis.NewStringCmd(ctx)
	if routesByKey {
		_ = pipe.Process(ctx, shardProbe)
		clusterCmd = pipe.ClusterInfo(ctx)
	}
	if err := dial.Exec(ctx, pipe); err != nil {
		return s, err
	}
	if err := clusterCmd.Err(); err != nil && !rediserr.IsReply(err) { // a lost reply must not pass for epoch 0
		return s, err
	}
	value, err := statusCmd.Result()
	if redis.HasErrorPrefix(err, "CLUSTERDOWN ") {
		s.writeErr = err
	}
	if keyRefused(err) {
		value, err = conn.Eval(ctx, script.Status.Text(), nil, t.config.MarkKey, lifeKey).Result()
	}
	if err != nil {
		return s, err
	}
	reply := script.NewReply(value)
	now, infoText := reply.Text(0), reply.Text(1)+"\n"+reply.Text(2)+"\n"+reply.Text(5)+"\n"+reply.Text(6)
	if text := reply.Text(3); text != "" {
		s.writeErr = replyError(text)
	}
	s.mark, s.lifeRecord = markState(reply.Text(4)), reply.Text(7)
	if err := reply.Err(); err != nil {
		return s, err
	}
	s.micros, _ = strconv.ParseInt(now, 10, 64)
	s.timeDenied, s.infoDenied = now == "", reply.Text(2) == ""
	if s.timeDenied || s.infoDenied {
		more, err := s.queryOutsideScript(ctx, conn)
		if err != nil {
			return s, err
		}
		infoText += "\n" + more
	}

	info := serverinfo.Parse(infoText)
	s.version, s.runID, s.replID = info["redis_version"], info["run_id"], info["master_replid"]
	s.promoted, s.replicas, s.replicaAddrs = info.Promoted(), info.Replicas(), info.ReplicaAddrs()
	s.readRun(info)
	s.eviction, s.evictionPolicy = info.Eviction(), info["maxmemory_policy"]
	if info["cache_mode"] == "cache" {
		s.evictionPolicy = "overridden by cache_mode"
	}
	// Of the sections that were asked for, miniredis has only this one. It never evicts, and its
	// keys expire by a clock that tests move, so shadows would outlast them.
	if info["connected_clients"] != "" && s.version == "" {
		s.eviction = serverinfo.NoEviction
	}
	s.spareConns = int(min(max(info.Int("maxclients")-info.Int("connected_clients"), 0), math.MaxInt32))
	s.configEpoch = serverinfo.Parse(clusterCmd.Val()).Int("cluster_my_epoch")
	// A cluster client can also be used for a standalone master and its replicas.
	s.cluster = routesByKey && info.Mode() != "standalone" && !redis.HasErrorPrefix(clusterCmd.Err(), "This instance has cluster support disabled")
	s.shardedPubSub = s.cluster && shardProbe.Err() == nil
	// Redis keeps the backlog while disconnected replicas may still return.
	s.replicated = s.cluster || s.promoted || len(s.replicas) > 0 || info.Int("connected_slaves") > 0 || info["repl_backlog_active"] == "1"
	switch {
	case info.TooOld():
		return s, fmt.Errorf("%w: Redis %s is not supported; use %s or newer", driver.ErrRefused, s.version, serverinfo.MinVersion)
	case info["role"] == "slave":
		return s, ErrReplica
	}
	return s, nil
}

// readRun sets the fields that describe the server's run. Managed services may report a run ID
// of 0, and no uptime.
func (s *serverStatus) readRun(info serverinfo.Fields) {
	if strings.Trim(s.runID, "0") != "" {
		s.run = fmt.Sprintf("%.16s", s.runID)
		if s.promoted {
			s.run += fmt.Sprintf("-%.16s", info["master_replid2"])
		}
	}
	if uptime, err := strconv.ParseInt(info["uptime_in_seconds"], 10, 64); err == nil {
		s.latestStart = (s.micros/1e6 - uptime + 1) * 1000 // The server subtracts whole seconds.
	}
}

// restartMemory is how long after a restart holders of the earlier run may still be on their way.
const restartMemory = 5 * time.Minute

// startedRecently reports whether the run may have begun within restartMemory. The time of a
// promotion is not known.
func (s *serverStatus) startedRecently() bool {
	return s.promoted || s.latestStart == 0 || s.micros/1000-s.latestStart < restartMemory.Milliseconds()
}

// differsFrom reports whether s is known to be from another run than an earlier status. A run goes
// on when the server forgets that it was promoted.
func (s *serverStatus) differsFrom(earlier *serverStatus) bool {
	return earlier.run != "" && !strings.HasPrefix(earlier.run, s.run)
}

// queryOutsideScript sends the commands that scripts may not call. It sets the time and
// returns the text of INFO.
func (s *serverStatus) queryOutsideScript(ctx context.Context, conn dial.Commander) (info string, err error) {
	pipe := conn.Pipeline()
	now, server, memory, repl := redis.NewTimeCmd(ctx), redis.NewStringCmd(ctx), redis.NewStringCmd(ctx), redis.NewStringCmd(ctx)
	if s.timeDenied {
		now = pipe.Time(ctx)
	}
	if s.infoDenied {
		server, memory, repl = pipe.Info(ctx, "server"), pipe.Info(ctx, "memory"), pipe.Info(ctx, "replication")
	}
	if err := cmp.Or(dial.Exec(ctx, pipe), now.Err()); err != nil {
		return "", err
	}
	if err := repl.Err(); err != nil && !rediserr.IsReply(err) { // a lost reply must not pass for a denied INFO
		return "", err
	}
	if s.timeDenied {
		s.micros = now.Val().UnixMicro()
	}
	return server.Val() + "\n" + memory.Val() + "\n" + repl.Val(), nil
}

// A replyError is an error reply that a script has caught and returned as text.
type replyError string

func (e replyError) Error() string { return string(e) }
func (replyError) RedisError()     {}
