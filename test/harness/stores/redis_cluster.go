package stores

import (
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// RedisCluster takes seconds to start, so it is not in [All].
var RedisCluster = Store{
	Name: "cluster", base: "redis", traits: oneRedis.traits | Discovered,
	Bounds: oneRedis.Bounds,

	start: startCluster, refuse: demandReplica,
	// Each master is replaced in turn, so that every name is affected.
	faults: redisFaults(single).with(faults{
		Planned:      on(single, switchMasters),
		Unplanned:    Trial{Loses: true}.on(single, killMasters),
		CleanRestart: on(production, restartMasters),
		Switchover:   on(production, switchMasters),
	}),
	lacks: because(map[string][]Fault{
		"the clients would bypass a link": {Network},
		"it is tested on one server":      {Erasure, MissingPeers, StaleServer, Rotation, Downtime},
		oneWriter:                         {RollingRestart},
		"it is tested with Sentinel, whose default timeout is longer": {KilledLeader, FrozenLeader},
	}),
}

func startCluster(tb testing.TB, o Options) Deployment {
	spec := redisSpec(o)
	if o.Defaults {
		spec.Replicas = 2
	}
	c := redistest.StartCluster(tb, spec)
	d := deployRedis(o, url.URL{Scheme: "redis+cluster"}, c.Nodes...)
	d.group = c
	return d
}

func switchMasters(tb testing.TB, d Deployment) {
	c := d.group.(*redistest.Cluster)
	for _, master := range c.Nodes[:3] {
		c.Replica(master).Do("CLUSTER", "FAILOVER")
		awaitDemotion(tb, master)
		c.WaitReady()
	}
}

func restartMasters(_ testing.TB, d Deployment) {
	for _, master := range d.Servers[:3] {
		restart(master, 0)
		d.group.WaitReady()
	}
}

func killMasters(_ testing.TB, d Deployment) {
	c := d.group.(*redistest.Cluster)
	for _, master := range c.Nodes[:3] {
		master.Kill()
		time.Sleep(time.Second)
		c.Promote(c.Replica(master))
	}
}
