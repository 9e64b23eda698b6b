package stores

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var oneRedis = Store{
	Name: "redis", traits: Handoff | Volatile,
	Bounds:         Bounds{DeadWaiter: 6 * time.Second, Linger: 6 * time.Second, IdleGoroutines: 5},
	Exempt:         map[string]string{"B177ForeignOwner": "test/redis/cases writes the key as the other program does"},
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "use rediss://",
	SecretFiles:    []SecretFile{passwordFile},

	start: startRedis, erase: flush, refuse: demandReplica, rotate: rotatePassword(changeRedisPassword),
	faults: redisFaults(single).with(restarts()).with(faults{
		Switchover: switchRedis,
		MissingPeers: Trial{Finding: "min-replicas-to-write"}.on(single, func(_ testing.TB, d Deployment) {
			onEachRedis(d, "CONFIG", "SET", "min-replicas-to-write", 1)
		}),
		StaleServer: func(tb testing.TB, s Store) Trial {
			d, former := s.Start(tb), s.Start(tb)
			return Trial{Deployment: d, Stale: former.Servers[0], Inject: func() {
				onEachRedis(former, "REPLICAOF", "127.0.0.1", servertest.Port(servertest.Addr(tb)))
			}}
		},
	}),
	lacks: because(map[string][]Fault{
		"a failover needs Sentinel or Cluster": {Planned, Unplanned, KilledLeader, FrozenLeader},
		oneWriter:                              {RollingRestart},
	}),
}

var redisString = oneRedis.Variant("redis-string", "layout=string")

func redisSpec(o Options) redistest.Spec {
	return redistest.Spec{Password: o.Password, TLS: o.TLS, AOF: o.Durable, Defaults: o.Defaults, Args: o.redisArgs}
}

func startRedis(tb testing.TB, o Options) Deployment {
	s := redistest.Start(tb, redisSpec(o))
	d := deployRedis(o, url.URL{Scheme: "redis"}, s)
	// Redis counts subscribers as waiters, and a client stays subscribed between two waits.
	d.Delete = func(_ testing.TB, key string) { s.Do("DEL", key) }
	d.Subscribers = func(name string) int {
		counts := s.Do("PUBSUB", "NUMSUB", "redisson_lock__channel:{"+name+"}", "{"+name+"}:hf:free").([]any)
		return int(counts[1].(int64) + counts[3].(int64))
	}
	d.Tickets = func(name string) int {
		return strings.Count(fmt.Sprint(s.Do("ZRANGE", "{"+name+"}:hf:queue", 0, -1)), " sg")
	}
	return d
}

// deployRedis completes a URL that has only its scheme and path.
func deployRedis(o Options, u url.URL, servers ...*redistest.Server) Deployment {
	var addrs []string
	for _, s := range servers {
		addrs = append(addrs, s.Addr())
	}
	u.Host = strings.Join(addrs, ",")
	if o.Password != "" {
		u.User = url.UserPassword("", o.Password)
	}
	first := servers[0]
	if o.TLS {
		u.Scheme = strings.NewReplacer("redis", "rediss", "redlock", "redlocks").Replace(u.Scheme)
		u.RawQuery = url.Values{"tls_ca": {first.CAFile()}, "tls_cert": {first.CertFile()}, "tls_key": {first.KeyFile()}}.Encode()
	}
	d := Deployment{URL: u.String(), Servers: asServers(servers), CAFile: first.CAFile()}
	if o.NoPause && !strings.HasPrefix(u.Scheme, "redlock") {
		return d.WithParam(redistest.NoPause)
	}
	return d
}

// redisFaults uses no links, because the clients of Sentinel and Cluster would bypass them.
func redisFaults(o Options) faults {
	restartAfter := func(length time.Duration) func(testing.TB, Deployment) {
		return func(_ testing.TB, d Deployment) {
			crash(d.Servers, length)
			if d.group != nil {
				d.group.WaitReady()
			}
		}
	}
	logged := o
	logged.redisArgs = []string{"--appendonly", "yes", "--appendfsync", "no"}
	return serverFaults(o).with(faults{
		Cut: on(o, func(_ testing.TB, d Deployment) {
			repeat(func() { onEachRedis(d, "CLIENT", "KILL", "USER", "default") })
		}),
		Restart:      on(logged, restartAfter(longOutage)),
		EmptyRestart: Trial{Loses: true}.on(o, restartAfter(0)),
	})
}

// switchRedis runs FAILOVER on a master with two replicas, and then moves its address. The old
// master keeps its connections.
func switchRedis(tb testing.TB, s Store) Trial {
	d, replicas := s.StartWith(tb, untuned), redistest.StartSeveral(tb, redisSpec(untuned), 2)
	master := d.Servers[0].(*redistest.Server)
	for _, r := range replicas {
		r.Do("REPLICAOF", "127.0.0.1", servertest.Port(master.Addr()))
	}
	testutil.Eventually(tb, "the replicas are in sync", func() bool {
		return strings.Count(master.Do("INFO", "replication").(string), "state=online") == len(replicas)
	})
	address := servertest.NewLink(tb, master.Addr())
	return Trial{Deployment: d.Via(address.Addr()), Inject: func() {
		master.Do("FAILOVER")
		awaitDemotion(tb, master)
		address.Redirect(fmt.Sprintf("%v:%v", master.Do("ROLE").([]any)[1:3]...))
	}}
}

// awaitDemotion waits until a master has become a replica that has its new master's data.
func awaitDemotion(tb testing.TB, master *redistest.Server) {
	testutil.Eventually(tb, "the master is a replica", func() bool {
		info, _ := master.TryDo("INFO", "replication") // A sentinel closes the connections of a server that it demotes.
		return strings.Contains(fmt.Sprint(info), "master_link_status:up")
	})
}

func onEachRedis(d Deployment, command ...any) {
	for _, s := range d.Servers {
		s.(*redistest.Server).Do(command...)
	}
}

func flush(_ testing.TB, d Deployment) { onEachRedis(d, "FLUSHDB") }

// demandReplica causes NOREPLICAS, as when a replica reconnects.
func demandReplica(_ testing.TB, d Deployment) (string, func(bool)) {
	return d.URL, func(on bool) { onEachRedis(d, "CONFIG", "SET", "min-replicas-to-write", map[bool]int{true: 9}[on]) }
}

func changeRedisPassword(tb testing.TB, s *redistest.Server, _ *url.URL) {
	s.Do("CONFIG", "SET", "requirepass", newSecret)
	admin := redis.NewClient(&redis.Options{Addr: s.Addr(), Password: newSecret})
	defer admin.Close()
	servertest.Check(tb, admin.Do(tb.Context(), "CLIENT", "KILL", "USER", "default").Err())
}
