package doctor

import (
	"context"
	_ "embed"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// A proxy may answer INFO and TIME itself, or pass them to any one of its servers. Only a
// script with a key is sure to reach a server that stores locks.

//go:embed status.lua
var statusScript string

// shardProbes is the number of keys that are tried in order to find the shards.
const shardProbes = 64

// A shard is a server that has run statusScript.
type shard struct {
	key        string // a key that leads to it
	runID      string // empty if scripts may not call INFO
	timeDenied bool   // scripts may not call TIME
}

// findShards returns the distinct servers behind one address. It also reports whether
// the address refused a key as a cluster node does.
func (d *Doctor) findShards(ctx context.Context, rdb dial.Client) (shards []shard, redirects bool, err error) {
	pipe := rdb.Pipeline()
	keys, cmds := make([]string, shardProbes), make([]*redis.Cmd, shardProbes)
	for i := range keys {
		keys[i] = d.Keys.Lock(probeName + ":" + strconv.Itoa(i))
		cmds[i] = pipe.Eval(ctx, statusScript, keys[i:i+1], "server")
	}
	if err := exec(ctx, pipe); err != nil {
		return nil, false, err
	}
	for i, cmd := range cmds {
		reply, err := cmd.StringSlice()
		if len(reply) != 3 {
			redirects = redirects || redis.HasErrorPrefix(err, "MOVED ") || redis.HasErrorPrefix(err, "CLUSTERDOWN ")
			continue
		}
		found := shard{key: keys[i], runID: serverinfo.Parse(reply[2])["run_id"], timeDenied: reply[0] == ""}
		if !slices.ContainsFunc(shards, func(s shard) bool { return s.runID == found.runID }) {
			shards = append(shards, found)
		}
	}
	return shards, redirects, nil
}

// behindProxy reports whether info, the reply to a plain INFO, is not the whole and
// unchanged description of the shards.
func behindProxy(info serverinfo.Fields, shards []shard) bool {
	return slices.ContainsFunc(shards, func(s shard) bool {
		return s.runID != "" && (s.runID != info["run_id"] || info["role"] == "")
	})
}

// info returns the shard's own INFO.
func (s shard) info(ctx context.Context, rdb dial.Client) (serverinfo.Fields, error) {
	reply, err := rdb.Eval(ctx, statusScript, []string{s.key}, "default", "commandstats").StringSlice()
	if len(reply) != 3 {
		return nil, err
	}
	return serverinfo.Parse(reply[2]), nil
}

// time asks for the shard's time. It uses a plain TIME if a script cannot tell it.
func (s shard) time(ctx context.Context, rdb dial.Client) *redis.Cmd {
	if s.key == "" || s.timeDenied {
		return rdb.Do(ctx, "time")
	}
	return rdb.Eval(ctx, statusScript, []string{s.key})
}
