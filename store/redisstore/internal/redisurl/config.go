// Package redisurl turns the URLs of the Redis store into clients. Their syntax is in
// the comment of package redisstore. No error from this package contains a password.
package redisurl

import (
	"cmp"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/sentinel"
)

// A Config is a parsed URL. Parameters that the URL omits have their zero value.
type Config struct {
	Redis  *redis.Options // applies to every server; Addr is Addrs[0]
	Addrs  []string       // of the server, sentinels, cluster nodes or quorum nodes
	Master string         // the master's name in a sentinel URL
	Params Params

	scheme           scheme
	server, sentinel login
}

// Params holds the parameters that correspond to fields of redisstore.Options,
// holdfast.Options and quorum.Options. Those packages validate them further.
type Params struct {
	Layout, Prefix, Tokens, Peers, Publish string

	TokenTTL        time.Duration // -1 means forever
	Replicas        int
	ReplicasTimeout time.Duration
	Timeout         time.Duration
	MaxTTL          time.Duration
	NoQuarantine    bool
	NoRestartPause  bool
	AcceptEviction  bool
}

// IsQuorum reports whether the URL lists the independent servers of a quorum.
func (c Config) IsQuorum() bool { return c.scheme.topology == topologyQuorum }

// NewClient returns a client for the server, master or cluster of the URL. With Sentinel, it
// also returns the master that the client dials, which the caller must close.
func (c Config) NewClient(timeout time.Duration, tasks *task.Group) (redis.UniversalClient, *sentinel.Master) {
	switch c.scheme.topology {
	case topologySentinel:
		master := sentinel.New(c.sentinelConfig(timeout))
		o := *c.Redis
		o.Dialer, c.Redis = master.Dial, &o
		return c.NewNodeClient(c.Master, timeout), master
	case topologyCluster:
		rdb := dial.NewClusterClient(c.Addrs, c.Redis, timeout, tasks)
		rdb.OnNewNode(c.server.install)
		return rdb, nil
	}
	return c.NewNodeClient(c.Redis.Addr, timeout), nil
}

// NewNodeClient returns a client for one server, such as a node of a quorum.
func (c Config) NewNodeClient(addr string, timeout time.Duration) *redis.Client {
	o := *c.Redis
	o.Addr = addr
	rdb := dial.NewClient(&o, timeout)
	c.server.install(rdb)
	return rdb
}

func (c Config) sentinelConfig(timeout time.Duration) sentinel.Config {
	o := &redis.Options{TLSConfig: c.Redis.TLSConfig, Dialer: c.Redis.Dialer, DialTimeout: c.Redis.DialTimeout, OnConnect: c.sentinel.onConnect}
	timeout = cmp.Or(timeout, dial.DefaultTimeout)
	return sentinel.Config{
		Name: c.Master, Addrs: c.Addrs, User: cmp.Or(c.sentinel.user, "default"),
		Dial: c.Redis.Dialer, Connect: sentinel.NewConnector(c.Master, o, timeout), Timeout: timeout,
	}
}
