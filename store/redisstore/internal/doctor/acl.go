package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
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
func (d *Doctor) probeGroups() []probeGroup {
	key, index, channel := d.Keys.Lock(probeName), d.Keys.ClientIndex()+":nobody", d.Keys.Channel(probeName)
	keys, channels := "~"+d.Keys.Prefix+"*", "&"+before(channel, probeName)+"*"
	needs := func(commandRule, patternRule string, command ...any) probe {
		return probe{command, commandRule, patternRule}
	}
	locks := []probe{
		needs("+time", "", "time"), needs("+eval", "", "eval", "return 0", 0), needs("+evalsha", "", "evalsha", strings.Repeat("0", 40), 0),
		needs("+set", keys, "set", key, "", "xx"), needs("+get", keys, "get", key), needs("+pttl", keys, "pttl", key), needs("+pexpire", keys, "pexpire", key, 1),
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
		needs("+zadd", keys, "zadd", index, "xx", 0, "x"), needs("+zrem", keys, "zrem", index, "x"),
		needs("+zrange", keys, "zrange", index, 0, 0), needs("+zremrangebyscore", keys, "zremrangebyscore", index, 1, 0),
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
	if d.Transport.IsCluster() { // the handshake uses this command to detect SPUBLISH
		publish = append(publish, needs("+pubsub|shardnumsub", channels, "pubsub", "shardnumsub", channel))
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

// checkPermissions checks the user's ACL permissions.
func (d *Doctor) checkPermissions(ctx context.Context) []driver.Finding {
	_, _ = d.Transport.Ping(ctx, d.Keys.ClientIndex(), d.Timeout) // determines the publish mode
	user := d.user()
	var findings []driver.Finding
	note := ""
	for _, g := range d.probeGroups() {
		missing, err := d.missingPermissions(ctx, g)
		if g.subscribes && err == nil {
			missing = distinct(append(missing, d.probeSubscriptions(ctx)...))
		}
		switch {
		case err != nil:
			return append(findings, driver.Finding{Check: "rights", Severity: driver.Unchecked, Found: "cannot check the permissions of user " + user + ": " + err.Error()})
		case len(missing) == 0:
		case g.severity == driver.Fine:
			note = "; for holdfast ls and show it lacks " + strings.Join(missing, " ")
		default:
			findings = append(findings, driver.Finding{
				Check: "rights", Severity: g.severity, Found: "user " + user + " lacks " + strings.Join(missing, " "),
				Risk: g.risk, Remedy: "Grant the missing permissions:", Settings: aclGrant(user, missing),
			})
		}
	}
	if len(findings) == 0 {
		findings = append(findings, driver.Finding{Check: "rights", Severity: driver.Fine, Found: "user " + user + " has all permissions that locks need" + note})
	}
	return findings
}

// user returns the client's ACL user name.
func (d *Doctor) user() string {
	switch rdb := d.Client.(type) {
	case *redis.Client:
		return cmp.Or(rdb.Options().Username, "default")
	case *redis.ClusterClient:
		return cmp.Or(rdb.Options().Username, "default")
	}
	return "default"
}

// missingPermissions runs the probes of g and returns the ACL rules that the user lacks.
func (d *Doctor) missingPermissions(ctx context.Context, g probeGroup) ([]string, error) {
	rdb := d.Client
	if g.sameConn {
		node, err := d.Transport.Route(ctx, d.Keys.Lock(probeName), transport.NeedAddress)
		if err != nil {
			return nil, err
		}
		rdb = node.Client()
	}
	value, err := d.do(ctx, func(ctx context.Context) (any, error) {
		pipe := rdb.Pipeline()
		for _, p := range g.probes {
			pipe.Do(ctx, p.command...)
		}
		cmds := pipe.Cmds()
		err := dial.Exec(ctx, pipe)
		return cmds, err
	})
	if err != nil {
		return nil, err
	}
	var missing []string
	for i, cmd := range value.([]redis.Cmder) {
		missing = append(missing, g.probes[i].missingRule(cmd.Err())...)
	}
	return distinct(missing), nil
}

// missingRule returns the ACL rule whose absence caused err, if any.
func (p probe) missingRule(err error) []string {
	switch {
	case !redis.HasErrorPrefix(err, "NOPERM"):
		return nil
	case strings.Contains(err.Error(), " command"):
		return []string{p.commandRule}
	}
	return []string{p.patternRule}
}

func distinct(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// probeSubscriptions subscribes as a waiter and a holder would, and returns the ACL
// rules that the user lacks.
func (d *Doctor) probeSubscriptions(ctx context.Context) (missing []string) {
	for _, name := range []string{probeName, taggedProbeName} {
		channel := d.Keys.Channel(name)
		missing = append(missing, d.probeChannel(ctx, channel, "&"+before(channel, name)+"*", d.PublishMode())...)
	}
	return append(missing, d.probeChannel(ctx, d.Keys.Client("nobody"), "&"+d.Keys.Prefix+"*", pubsub.Global)...)
}

// probeChannel subscribes to a channel and unsubscribes again. It ignores errors other
// than NOPERM.
func (d *Doctor) probeChannel(ctx context.Context, channel, patternRule string, mode pubsub.Mode) []string {
	node, err := d.Transport.Route(ctx, channel, transport.NeedAddress)
	if err != nil {
		return nil
	}
	value, _ := d.do(ctx, func(ctx context.Context) (any, error) {
		conn := node.Client().Subscribe(ctx)
		defer conn.Close()
		var missing []string
		try := func(commandRule string, err error) {
			if err == nil {
				_, err = conn.Receive(ctx)
			}
			missing = append(missing, probe{commandRule: commandRule, patternRule: patternRule}.missingRule(err)...)
		}
		if mode.UsesGlobal() {
			try("+subscribe", conn.Subscribe(ctx, channel))
			try("+ping", conn.Ping(ctx))
			try("+unsubscribe", conn.Unsubscribe(ctx, channel))
		}
		if mode.UsesSharded() {
			try("+ssubscribe", conn.SSubscribe(ctx, channel))
			try("+sunsubscribe", conn.SUnsubscribe(ctx, channel))
		}
		return missing, nil
	})
	missing, _ := value.([]string)
	return missing
}
