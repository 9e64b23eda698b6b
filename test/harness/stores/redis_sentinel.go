package stores

import (
	"net/url"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// RedisSentinel takes seconds to start, so it is not in [All].
var RedisSentinel = Store{
	Name: "sentinel", base: "redis", traits: oneRedis.traits | Discovered | Promoted,
	Bounds: oneRedis.Bounds,

	start: startSentinel, refuse: demandReplica,
	faults: redisFaults(single).with(faults{
		Planned: on(single, func(_ testing.TB, d Deployment) { d.group.(*redistest.Group).Failover() }),
		Unplanned: Trial{Loses: true}.on(single, func(_ testing.TB, d Deployment) {
			g := d.group.(*redistest.Group)
			g.Servers[0].Kill()
			g.WaitFailover(g.Servers[0])
		}),
		CleanRestart: on(production, func(_ testing.TB, d Deployment) { restart(d.Servers[0], 0); d.group.WaitReady() }),
		Switchover: on(production, func(tb testing.TB, d Deployment) {
			g := d.group.(*redistest.Group)
			g.Failover()
			awaitDemotion(tb, g.Servers[0])
		}),
		KilledLeader: Trial{TooSlow: true}.on(production, func(_ testing.TB, d Deployment) { d.Servers[0].Kill() }),
		FrozenLeader: Trial{TooSlow: true}.on(production, func(_ testing.TB, d Deployment) { d.Servers[0].Freeze() }),
	}),
	lacks: because(map[string][]Fault{
		"the clients would bypass a link": {Network},
		"it is tested on one server":      {Erasure, MissingPeers, StaleServer, Rotation, Downtime},
		oneWriter:                         {RollingRestart},
	}),
}

func startSentinel(tb testing.TB, o Options) Deployment {
	g := redistest.StartGroup(tb, redisSpec(o))
	d := deployRedis(o, url.URL{Scheme: "redis+sentinel", Path: "/" + redistest.GroupName}, g.Sentinels...)
	d.Servers, d.group = asServers(g.Servers), g
	d.Replicate = func() Replication { return sentinelReplication(g) }
	return d
}

func sentinelReplication(g *redistest.Group) Replication {
	g.WaitReady()
	master := g.Servers[0]
	held := func(i int, name string) bool { return g.Servers[i].Do("EXISTS", name) == int64(1) }
	return Replication{
		Primary:     master,
		Stop:        func() { g.DisconnectReplicas(master) },
		LacksHolder: func(name string) bool { return held(0, name) && !held(1, name) && !held(2, name) },
		Promote: func() Server {
			if servertest.Listening(master.Addr()) == nil {
				g.Partition(master)
			}
			return g.WaitFailover(master)
		},
		StillPrimary: func() bool { return master.Do("ROLE").([]any)[0] == "master" },
	}
}
