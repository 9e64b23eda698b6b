package redisstore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
)

// nobody is a name that is never locked. What the doctor tries on its keys finds
// nothing there and writes nothing.
const (
	nobody = "holdfast:doctor:nobody"
	tagged = "{" + nobody + "}" // whose channel and counter start differently
)

// trial is a command that does nothing, and the rights that it needs, as ACL
// SETUSER takes them.
type trial struct {
	command []any
	right   string // to the command
	subject string // to its key or channel
}

// need is what some rights are for. That a lock can be taken, renewed and released
// at all is not tried here: the core does that.
type need struct {
	lack   driver.Severity
	risk   string
	trials []trial
	inRow  bool // over one connection, also in a cluster
}

// needs are the rights that docs/stores/redis.md lists, by what is lost without them.
func (s *Store) needs() []need {
	key, index, channel := s.lock(nobody), s.clients()+":nobody", s.channel(nobody)
	keys, channels := "~"+s.options.Prefix+"*", "&"+before(channel, nobody)+"*"
	on := func(right, subject string, command ...any) trial { return trial{command, right, subject} }
	locks := []trial{
		on("+time", "", "time"), on("+eval", "", "eval", "return 0", 0), on("+evalsha", "", "evalsha", strings.Repeat("0", 40), 0),
		on("+set", keys, "set", key, "", "xx"), on("+get", keys, "get", key), on("+pttl", keys, "pttl", key), on("+pexpire", keys, "pexpire", key, 1),
	}
	if s.options.Tokens == RedissonTokens {
		for _, name := range []string{nobody, tagged} {
			locks = append(locks, on("+get", "~"+before(s.counter(name), name)+"*", "get", s.counter(name)))
		}
	}
	if s.options.Replicas > 0 {
		locks = append(locks, on("+wait", "", "wait", 0, 1))
	}
	look := []trial{
		on("+type", keys, "type", key), on("+del", keys, "del", key), on("+mget", keys, "mget", index),
		on("+zadd", keys, "zadd", index, "xx", 0, "x"), on("+zrem", keys, "zrem", index, "x"),
		on("+zrange", keys, "zrange", index, 0, 0), on("+zremrangebyscore", keys, "zremrangebyscore", index, 1, 0),
	}
	publish := []trial{on("+publish", "&"+s.options.Prefix+"*", "publish", s.client("nobody"), "")}
	how := s.voice()
	if how != here {
		publish = append(publish, on("+publish", channels, "publish", channel, ""))
		look = append(look, on("+pubsub|numsub", channels, "pubsub", "numsub", channel))
	}
	if how != aloud {
		publish = append(publish, on("+spublish", channels, "spublish", channel, ""))
	}
	if s.nodes.cluster != nil { // by which clients know that there is SPUBLISH
		publish = append(publish, on("+pubsub|shardnumsub", channels, "pubsub", "shardnumsub", channel))
	}
	if s.options.Layout == HashLayout {
		locks = append(locks, on("+hlen", keys, "hlen", key), on("+hkeys", keys, "hkeys", key),
			on("+hexists", keys, "hexists", key, "x"), on("+hdel", keys, "hdel", key, "x"))
		look = append(look, on("+hget", keys, "hget", key, "x"))
	} else {
		locks = append(locks, on("+del", keys, "del", key))
	}
	all := []need{
		{lack: driver.Critical, risk: "Some locks cannot be taken, kept or released.", trials: locks},
		{lack: driver.Warning, risk: unheard, trials: publish},
		{lack: driver.Fine, trials: look},
	}
	if s.nodes.cluster != nil {
		all = append(all, need{
			lack: driver.Warning, risk: "While the cluster moves slots between its nodes, their locks are refused.",
			trials: []trial{on("+asking", "", "asking"), on("+time", "", "time")}, inRow: true, // the second ends what the first began
		})
	}
	return all
}

const unheard = "Waiters are not woken when a lock is freed: they look now and then, or when the holder's TTL would have ended."

func before(s, part string) string {
	s, _, _ = strings.Cut(s, part)
	return s
}

// rights tries what the user may do.
func (s *Store) rights(ctx context.Context) []driver.Finding {
	_ = s.Ping(ctx) // tells in which way a cluster passes messages on
	user := s.user()
	var found []driver.Finding
	rest := ""
	for _, n := range s.needs() {
		lacks, err := s.lacks(ctx, n)
		if n.risk == unheard && err == nil {
			lacks = distinct(append(lacks, s.deaf(ctx)...))
		}
		switch {
		case err != nil:
			return append(found, driver.Finding{Check: "rights", Severity: driver.Unchecked, Found: "cannot check what user " + user + " may do: " + err.Error()})
		case len(lacks) == 0:
		case n.lack == driver.Fine:
			rest = "; for holdfast ls and show it lacks " + strings.Join(lacks, " ")
		default:
			found = append(found, driver.Finding{
				Check: "rights", Severity: n.lack, Found: "user " + user + " lacks " + strings.Join(lacks, " "),
				Risk: n.risk, Remedy: "Grant it:", Settings: grantTo(user, lacks),
			})
		}
	}
	if len(found) == 0 {
		found = append(found, driver.Finding{Check: "rights", Severity: driver.Fine, Found: "user " + user + " may do all that locks need" + rest})
	}
	return found
}

// user is who this client is to the server.
func (s *Store) user() string {
	switch rdb := s.rdb.(type) {
	case *redis.Client:
		return cmp.Or(rdb.Options().Username, "default")
	case *redis.ClusterClient:
		return cmp.Or(rdb.Options().Username, "default")
	}
	return "default"
}

func grantTo(user string, rights []string) []driver.Setting {
	return []driver.Setting{{Where: "redis-cli", Line: "ACL SETUSER " + user + " " + strings.Join(rights, " ")}}
}

// lacks returns the rights that the server refuses.
func (s *Store) lacks(ctx context.Context, n need) ([]string, error) {
	rdb := s.rdb
	if n.inRow {
		node, err := s.node(ctx, s.lock(nobody))
		if err != nil {
			return nil, err
		}
		rdb = node.rdb
	}
	answer, err := s.inquire(ctx, func(ctx context.Context) (any, error) {
		pipe := rdb.Pipeline()
		for _, t := range n.trials {
			pipe.Do(ctx, t.command...)
		}
		cmds := pipe.Cmds()
		err := exec(ctx, pipe)
		return cmds, err
	})
	if err != nil {
		return nil, err
	}
	var lacks []string
	for i, cmd := range answer.([]redis.Cmder) {
		lacks = append(lacks, n.trials[i].refused(cmd.Err())...)
	}
	return distinct(lacks), nil
}

// refused returns the right that err says is lacking, if any.
func (t trial) refused(err error) []string {
	switch {
	case !redis.HasErrorPrefix(err, "NOPERM"):
		return nil
	case strings.Contains(err.Error(), " command"):
		return []string{t.right}
	}
	return []string{t.subject}
}

func distinct(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// deaf returns the rights that subscriptions lack, by making those that a waiter
// makes.
func (s *Store) deaf(ctx context.Context) (lacks []string) {
	for _, name := range []string{nobody, tagged} {
		channel := s.channel(name)
		lacks = append(lacks, s.tryHearing(ctx, channel, "&"+before(channel, name)+"*", s.voice())...)
	}
	return append(lacks, s.tryHearing(ctx, s.client("nobody"), "&"+s.options.Prefix+"*", aloud)...)
}

// tryHearing subscribes to a channel and leaves it. Trouble on the way is no lack.
func (s *Store) tryHearing(ctx context.Context, channel, subject string, how voice) []string {
	n, err := s.node(ctx, channel)
	if err != nil {
		return nil
	}
	answer, _ := s.inquire(ctx, func(ctx context.Context) (any, error) {
		conn := n.rdb.Subscribe(ctx)
		defer conn.Close()
		var lacks []string
		try := func(right string, sent error) {
			if sent == nil {
				_, sent = conn.Receive(ctx)
			}
			lacks = append(lacks, trial{right: right, subject: subject}.refused(sent)...)
		}
		if how != here {
			try("+subscribe", conn.Subscribe(ctx, channel))
			try("+ping", conn.Ping(ctx))
			try("+unsubscribe", conn.Unsubscribe(ctx, channel))
		}
		if how != aloud {
			try("+ssubscribe", conn.SSubscribe(ctx, channel))
			try("+sunsubscribe", conn.SUnsubscribe(ctx, channel))
		}
		return lacks, nil
	})
	lacks, _ := answer.([]string)
	return lacks
}
