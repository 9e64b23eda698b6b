// Package dial creates and configures go-redis clients.
package dial

import (
	"cmp"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/holdfast-go/holdfast/internal/task"
)

// DefaultTimeout is the default of holdfast.Options.Timeout.
const DefaultTimeout = 3 * time.Second

// DeadlineSlack is how much the transport may add to a request's deadline to make it unique.
// The client's own timeouts allow for it, because go-redis applies the earlier limit.
const DeadlineSlack = time.Millisecond

// poolSize is enough for the most lanes of the transport, which uses half of a pool.
const poolSize = 32

// clusterReloadInterval is how often an active client reloads the slot map. By default
// go-redis does so once a minute, even if a node is down.
const clusterReloadInterval = time.Second

// NewClient returns a client for one server. Like the other constructors, it calls
// ApplyDefaults on o.
func NewClient(o *redis.Options, timeout time.Duration) *redis.Client {
	ApplyDefaults(o, timeout)
	c := redis.NewClient(o)
	c.AddHook(helloHook(c.Options()))
	return c
}

// NewClusterClient returns a client for the Redis Cluster that includes addrs. Its loads of the slot
// map end with tasks.
func NewClusterClient(addrs []string, o *redis.Options, timeout time.Duration, tasks *task.Group) *redis.ClusterClient {
	ApplyDefaults(o, timeout)
	c := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs, OnConnect: o.OnConnect,
		Username: o.Username, Password: o.Password, TLSConfig: o.TLSConfig, Dialer: o.Dialer,
		CredentialsProvider: o.CredentialsProvider,
		ConnMaxIdleTime:     o.ConnMaxIdleTime, ConnMaxLifetime: o.ConnMaxLifetime, ConnMaxLifetimeJitter: o.ConnMaxLifetimeJitter,
		MaxRetries: o.MaxRetries, DialerRetries: o.DialerRetries, ContextTimeoutEnabled: o.ContextTimeoutEnabled,
		Protocol: o.Protocol, PoolSize: o.PoolSize, PipelinePoolSize: o.PipelinePoolSize, DisableIdentity: o.DisableIdentity,
		DialTimeout: o.DialTimeout, PoolTimeout: o.PoolTimeout, ReadTimeout: o.ReadTimeout, WriteTimeout: o.WriteTimeout,
		MaintNotificationsConfig:   o.MaintNotificationsConfig,
		ClusterStateReloadInterval: clusterReloadInterval,
		DisableRoutingPolicies:     true, // they would fetch the list of all commands
	})
	loader := &slotLoader{tasks: tasks, requests: make(map[string]*slotsRequest)}
	c.OnNewNode(func(node *redis.Client) {
		node.AddHook(helloHook(node.Options()))
		node.AddHook(loader.hook(node.Options().Addr))
	})
	return c
}

// ApplyDefaults overrides the go-redis defaults that do not suit locks. The timeout
// limits one request; 0 means DefaultTimeout.
func ApplyDefaults(o *redis.Options, timeout time.Duration) {
	o.MaxRetries = -1                         // a retry can repeat a request that ran, and can outlast its deadline
	o.DialerRetries = 1                       // the default dials a closed port five times, 100 ms apart
	o.ContextTimeoutEnabled = true            // otherwise reads ignore the context's deadline
	o.Protocol = 2                            // RESP3 checks for pushes on every reply and lets servers extend timeouts
	o.PoolSize = cmp.Or(o.PoolSize, poolSize) // the default depends on the number of CPUs
	o.PipelinePoolSize = -1                   // the default keeps separate connections for pipelines
	o.DisableIdentity = true                  // strict ACLs and servers before 7.2 reject CLIENT SETINFO

	// These notifications need RESP3. Unless they are disabled, creating a client blocks
	// on a DNS query that no context limits.
	o.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}

	// The steps before sending get half of the timeout. They then fail before the
	// context ends, so the caller learns that nothing was sent. A longer DialTimeout is
	// kept: the dial then outlasts its request, and a later one gets the connection.
	timeout = cmp.Or(timeout, DefaultTimeout)
	o.DialTimeout, o.PoolTimeout = max(o.DialTimeout, timeout/2), timeout/2
	o.ReadTimeout, o.WriteTimeout = timeout+DeadlineSlack, timeout+DeadlineSlack
}
