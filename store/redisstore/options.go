package redisstore

import (
	"cmp"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// Layout is the format in which a lock is stored at its key.
type Layout string

// The layouts.
const (
	// HashLayout stores a hash whose only field is the owner ID, as Redisson does.
	HashLayout Layout = "hash"
	// StringLayout stores the owner ID as a string. It is compatible with the SET NX PX
	// pattern of the Redis documentation, which redsync, bsm/redislock and redis-py use.
	StringLayout Layout = "string"
)

// Tokens selects the counter for fencing tokens.
type Tokens string

// The token counters.
const (
	// OwnTokens uses Holdfast's counter. Tokens are never below the server's clock, so they
	// keep increasing if the counter is lost.
	OwnTokens Tokens = "own"
	// RedissonTokens shares the counter of Redisson's fenced lock. Holdfast's grants raise
	// it to the server's clock. If it is lost, Redisson's tokens restart at 1 until such a grant.
	RedissonTokens Tokens = "redisson"
)

// Peers says which other libraries lock the same names.
type Peers string

const (
	// AnyPeers allows for clients of other libraries. In the hash layout, releases are
	// published on Redisson's channel. In the string layout, waiters also poll, because
	// other libraries do not publish releases.
	AnyPeers Peers = "any"
	// NoPeers declares that all clients use Holdfast. Waiters rely on pub/sub while it
	// works, and channel names start with the prefix.
	NoPeers Peers = "none"
	// PythonRedisLockPeers also wakes the waiters of python-redis-lock on release. It
	// requires the string layout and the prefix "lock:".
	PythonRedisLockPeers Peers = "python-redis-lock"
	// SpringPeers also wakes the waiters of Spring Integration's RedisLockRegistry in
	// pub-sub mode. It requires the string layout, and the registry key followed by a colon
	// as the prefix.
	SpringPeers Peers = "spring"
)

// Publish says how releases are published in a Redis Cluster.
type Publish string

const (
	// PublishAuto uses SPUBLISH if the servers support it and PUBLISH otherwise, like
	// Redisson 3.22 and later.
	PublishAuto Publish = "auto"
	// PublishBoth uses both commands. Use it if some services that share the locks run an
	// older Redisson or set its shardedSubscriptionMode to OFF.
	PublishBoth Publish = "both"
)

// defaultTokenTTL is the TTL of token counters where there is no token mark.
const defaultTokenTTL = 24 * time.Hour

const defaultReplicasTimeout = 500 * time.Millisecond

// Options configures a client. A nil *Options selects all defaults.
type Options struct {
	// Layout is the stored format. All clients of a lock must use the same layout. Defaults
	// to HashLayout.
	Layout Layout
	// Prefix is prepended to every key. All clients of a lock must use the same prefix.
	// Defaults to no prefix, which will not change.
	Prefix string
	// Tokens selects the token counter. RedissonTokens requires HashLayout. Defaults to
	// OwnTokens.
	Tokens Tokens
	// TokenTTL is how long the token counter of an unused lock is kept. It must be at least
	// a minute, or -1 to keep counters forever. The counters of RedissonTokens never expire.
	// By default, a counter outlasts its lock by about a minute, and one key per server
	// keeps tokens growing after that. In a cluster or behind a sharding proxy, the default
	// is 24 h.
	TokenTTL time.Duration
	// Peers selects the other libraries that share the locks. Defaults to AnyPeers.
	Peers Peers
	// Publish selects how releases are published in a Redis Cluster. It has no effect on
	// other deployments. Defaults to PublishAuto.
	Publish Publish
	// Replicas is the number of replicas that must acknowledge each acquire and renewal.
	// This adds latency, but a failover loses fewer locks. Defaults to 0.
	Replicas int
	// ReplicasTimeout is how long to wait for the replicas. It is capped at three quarters
	// of a request's remaining time. Defaults to 500 ms.
	ReplicasTimeout time.Duration
	// NoRestartPause turns off the pause of two seconds in which a server grants nothing after a
	// start, a promotion or a flush. It is for test suites that start many servers. Without the
	// pause, a lock that the server has lost can get a second holder.
	NoRestartPause bool
	// AcceptEviction allows locks on a server whose maxmemory-policy is unknown or starts with "allkeys-".
	// Such a server can delete any key, so full memory can give a lock a second holder, or repeat a job.
	AcceptEviction bool
	// Client configures the lock client. Defaults to the zero holdfast.Options.
	Client holdfast.Options
}

func (o *Options) withDefaults() Options {
	r := *cmp.Or(o, &Options{})
	r.Layout = cmp.Or(r.Layout, HashLayout)
	r.Tokens = cmp.Or(r.Tokens, OwnTokens)
	r.Peers = cmp.Or(r.Peers, AnyPeers)
	r.Publish = cmp.Or(r.Publish, PublishAuto)
	r.ReplicasTimeout = cmp.Or(r.ReplicasTimeout, defaultReplicasTimeout)
	return r
}

// shortCounters reports whether token counters may expire soon after their holds.
func (o Options) shortCounters() bool { return o.TokenTTL == 0 && o.Tokens == OwnTokens }

// sharesWithRedisson reports whether Redisson may use the same names.
func (o Options) sharesWithRedisson() bool { return o.Layout == HashLayout && o.Peers != NoPeers }

// scripts assembles the scripts for o.
func (o Options) scripts() *script.Set {
	c := script.Config{StringLayout: o.Layout == StringLayout, PlusOne: o.Tokens == RedissonTokens, CounterTTL: -1}
	c.OwnLatches = !o.sharesWithRedisson()
	if o.TokenTTL >= 0 {
		c.CounterTTL = script.Millis(o.TokenTTL)
	}
	return new(script.NewSet(c))
}

// timeout returns the limit for one request.
func (o Options) timeout() time.Duration { return cmp.Or(o.Client.Timeout, dial.DefaultTimeout) }
