package doctor

import (
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// These lock names are never acquired, so probes on their keys read and write nothing.
const (
	probeName       = "holdfast:doctor:nobody"
	taggedProbeName = "{" + probeName + "}" // a hash tag changes how the channel and counter names start
)

// A probe is a command without effect, and the ACL rules that it needs.
type probe struct {
	command     []any
	commandRule string // allows the command
	patternRule string // allows its key or channel
}

// A probeGroup covers the permissions of one feature. It does not test a full acquire,
// renewal and release, because Client.Diagnose does that.
type probeGroup struct {
	severity   driver.Severity // of a missing permission
	risk       string
	probes     []probe
	subscribes bool // also run probeSubscriptions
	sameConn   bool // use a single connection, even in a cluster
}

// probeGroups returns the probes for the permissions in docs/stores/redis.md.
func (d *Doctor) probeGroups(s *snapshot) []probeGroup {
	key, index, channel := d.Keys.Lock(probeName), d.Keys.ClientIndex()+":nobody", d.Keys.Channel(probeName)
	keys, channels := "~"+d.Keys.Prefix+"*", "&"+before(channel, probeName)+"*"
	needs := func(commandRule, patternRule string, command ...any) probe {
		return probe{command, commandRule, patternRule}
	}
	locks := []probe{
		needs("+eval", keys, "eval", "return 0", 1, key), needs("+evalsha", keys, "evalsha", strings.Repeat("0", 40), 1, key),
		needs("+set", keys, "set", key, "", "xx"), needs("+get", keys, "get", key), needs("+pttl", keys, "pttl", key), needs("+pexpire", keys, "pexpire", key, 1),
	}
	if s.timeDenied || s.skew.Err != nil { // otherwise a proxy need not offer TIME
		locks = append(locks, needs("+time", "", "time"))
	}
	if d.Keys.RedissonCounter {
		for _, name := range []string{probeName, taggedProbeName} {
			locks = append(locks, needs("+get", "~"+before(d.Keys.Counter(name), name)+"*", "get", d.Keys.Counter(name)))
		}
	}
	if d.Replicas > 0 {
		locks = append(locks, needs("+wait", "", "wait", 0, 1))
	}
	inspect := []probe{
		needs("+type", keys, "type", key), needs("+del", keys, "del", key), needs("+mget", keys, "mget", index),
		needs("+zrem", keys, "zrem", index, "x"),
	}
	records := []probe{
		needs("+zadd", keys, "zadd", index, "xx", 0, "x"),
		needs("+zrange", keys, "zrange", index, 0, 0), needs("+zremrangebyscore", keys, "zremrangebyscore", index, 1, 0),
	}
	if s.info.Eviction() == serverinfo.EvictsExpiring { // each hold then needs a record without a TTL
		locks = append(locks, records...)
	} else {
		inspect = append(inspect, records...)
	}
	publish := []probe{needs("+publish", "&"+d.Keys.Prefix+"*", "publish", d.Keys.Client("nobody"), "")}
	mode := d.PublishMode()
	if mode.UsesGlobal() {
		publish = append(publish, needs("+publish", channels, "publish", channel, ""))
		inspect = append(inspect, needs("+pubsub|numsub", channels, "pubsub", "numsub", channel))
	}
	if mode.UsesSharded() {
		publish = append(publish, needs("+spublish", channels, "spublish", channel, ""))
	}
	if d.Transport.IsCluster() && !strings.HasPrefix(s.info["redis_version"], "6.") { // the handshake uses this command to detect SPUBLISH
		publish = append(publish, needs("+pubsub|shardnumsub", channels, "pubsub", "shardnumsub", channel))
	}
	if d.Keys.RedissonChannel {
		latches := d.Keys.LatchChannel(probeName, d.Transport.IsCluster())
		inspect = append(inspect, needs("+publish", "&"+before(latches, probeName)+"*", "publish", latches, ""))
	}
	if d.HashLayout {
		locks = append(locks, needs("+hlen", keys, "hlen", key), needs("+hkeys", keys, "hkeys", key),
			needs("+hexists", keys, "hexists", key, "x"), needs("+hdel", keys, "hdel", key, "x"))
		inspect = append(inspect, needs("+hget", keys, "hget", key, "x"))
	} else {
		locks = append(locks, needs("+del", keys, "del", key))
	}
	groups := []probeGroup{
		{severity: driver.Critical, risk: "Some locks cannot be acquired, renewed or released.", probes: locks},
		{severity: driver.Warning, risk: pollingRisk, probes: publish, subscribes: true},
		{severity: driver.Fine, probes: inspect},
	}
	if d.Transport.IsCluster() {
		groups = append(groups, probeGroup{
			severity: driver.Warning, risk: "Locks in a slot are refused while the cluster migrates that slot.",
			probes: []probe{needs("+asking", "", "asking"), needs("+time", "", "time")}, sameConn: true, // TIME clears the ASKING flag
		})
	}
	return groups
}

const pollingRisk = "Waiters are not notified of releases. They poll, or wait until the holder's TTL would have expired."

func before(s, part string) string {
	s, _, _ = strings.Cut(s, part)
	return s
}
