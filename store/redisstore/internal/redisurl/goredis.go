package redisurl

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// inferTopology recognizes the URLs of redis.ParseFailoverURL and redis.ParseClusterURL,
// which have the scheme of a single server.
func (p *parser) inferTopology() {
	switch {
	case p.scheme.topology != topologyServer:
	case p.url.Has("master_name"):
		p.scheme = schemeFor(topologySentinel, p.scheme.tls)
		// In this form, the credentials before the host belong to the sentinels.
		p.sentinelParams, p.serverParams = p.serverParams, credentialParams{}
	case p.url.Has("addr"):
		p.scheme = schemeFor(topologyCluster, p.scheme.tls)
	}
}

// goRedisParams returns the setters of the go-redis parameters that say where to connect.
func (p *parser) goRedisParams() map[string]setter {
	return map[string]setter{
		"master_name": literal(&p.Master),
		"skip_verify": keep(&p.tls.Insecure),
		"addr": func(v storeurl.Param) error {
			hosts, err := storeurl.ParseHosts(v.Value)
			p.addHosts(hosts)
			return err
		},
	}
}

// goRedisOptional returns the setters of the other go-redis parameters. They cannot select
// other locks, so they may be empty, as in go-redis.
func (p *parser) goRedisOptional() map[string]setter {
	setters := map[string]setter{
		"username":                 credential(&p.serverParams.user),
		"password":                 credential(&p.serverParams.password),
		"client_name":              p.setClientName,
		"dial_timeout":             timeout(&p.dialTimeout, goRedisDuration),
		"conn_max_idle_time":       goRedisDuration(&p.Redis.ConnMaxIdleTime),
		"idle_timeout":             goRedisDuration(&p.Redis.ConnMaxIdleTime),
		"conn_max_lifetime":        goRedisDuration(&p.Redis.ConnMaxLifetime),
		"max_conn_age":             goRedisDuration(&p.Redis.ConnMaxLifetime),
		"conn_max_lifetime_jitter": goRedisDuration(&p.Redis.ConnMaxLifetimeJitter),
	}
	// The rest have no effect. Retries, timeouts and pool limits that suit an application
	// could delay a renewal, and a replica cannot grant a lock.
	ignore := func(check setter, names ...string) {
		for _, name := range names {
			setters[name] = check
		}
	}
	ignore(goRedisDuration(new(time.Duration)),
		"read_timeout", "write_timeout", "pool_timeout", "min_retry_backoff", "max_retry_backoff",
		"dialer_retry_timeout", "route_by_latency_tolerance")
	ignore(checkInt,
		"protocol", "max_retries", "max_redirects", "dialer_retries", "failing_timeout_seconds",
		"pool_size", "min_idle_conns", "max_idle_conns", "max_active_conns", "max_concurrent_dials",
		"pipeline_pool_size", "pipeline_read_buffer_size", "pipeline_write_buffer_size")
	ignore(func(v storeurl.Param) error { _, err := v.Bool(); return err },
		"pool_fifo", "read_only", "replica_only", "route_by_latency", "route_randomly",
		"use_disconnected_replicas", "context_timeout_enabled", "disableIdentity", "unstable_resp3")
	ignore(func(storeurl.Param) error { return nil }, "identitySuffix")
	return setters
}

// goRedisDuration follows go-redis: a number counts seconds, and 0 or less means no limit.
func goRedisDuration(d *time.Duration) setter {
	return func(v storeurl.Param) (err error) {
		if checkInt(v) == nil {
			v.Value += "s"
		}
		if *d, err = v.Duration(); *d <= 0 {
			*d = -1
		}
		return err
	}
}

func checkInt(v storeurl.Param) error {
	if _, err := strconv.Atoi(usertext.Clean(v.Value)); err != nil {
		return lockerr.Invalid("parameter %s must be a whole number", v.Name)
	}
	return nil
}

// setClientName avoids redis.Options.ClientName, with which a connection fails if an ACL
// or a proxy denies the command.
func (p *parser) setClientName(v storeurl.Param) error {
	p.Redis.OnConnect = func(ctx context.Context, conn *redis.Conn) error {
		if err := conn.ClientSetName(ctx, v.Value).Err(); !rediserr.IsReply(err) {
			return err
		}
		return nil
	}
	return nil
}
