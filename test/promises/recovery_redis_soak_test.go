//go:build soak && unix

package promises

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

// A redisDeployment lists the servers that have data, whether or not the URL names them.
type redisDeployment struct {
	stores.Deployment
	waitReady func()
}

func deployRedis(spec redistest.Spec, address string, waitReady func(), servers ...*redistest.Server) redisDeployment {
	d := redisDeployment{stores.Deployment{URL: address}, waitReady}
	if s := servers[0]; spec.TLS {
		d.URL += "?" + url.Values{"tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}.Encode()
	}
	for _, s := range servers {
		d.Servers = append(d.Servers, s)
	}
	return d
}

func oneRedis(t *testing.T, spec redistest.Spec) redisDeployment {
	s := redistest.Start(t, spec)
	return deployRedis(spec, s.URL(), func() {}, s)
}

// redisFaults uses no links, because the clients of Sentinel and Cluster would bypass them.
func redisFaults(spec redistest.Spec, start func(*testing.T, redistest.Spec) redisDeployment) faults {
	f := serverFaults("redis", func(tb testing.TB) stores.Deployment { return start(tb.(*testing.T), spec).Deployment })
	f[cut] = func(t *testing.T) trial {
		d := start(t, spec)
		return newTrial(t, d.URL, repeated(func() {
			for _, s := range d.Servers {
				s.(*redistest.Server).Do("CLIENT", "KILL", "USER", "default")
			}
		}))
	}
	restartAfter := func(t *testing.T, length time.Duration, args ...string) trial {
		d := start(t, redistest.Spec{TLS: spec.TLS, Args: args})
		return newTrial(t, d.URL, func() { crash(d.Servers, length); d.waitReady() })
	}
	f[restart] = func(t *testing.T) trial {
		return restartAfter(t, longOutage, "--appendonly", "yes", "--appendfsync", "no")
	}
	f[emptyRestart] = func(t *testing.T) trial { return restartAfter(t, 0).losing() }
	return f
}

// Even in a planned failover, the old master takes writes after its replica has been promoted.
func sentinelFaults(spec redistest.Spec) faults {
	deploy := func(g *redistest.Group) redisDeployment { return deployRedis(spec, g.URL(), g.WaitReady, g.Servers...) }
	f := redisFaults(spec, func(t *testing.T, spec redistest.Spec) redisDeployment { return deploy(redistest.StartGroup(t, spec)) })
	for name, fault := range map[string]func(*redistest.Group){
		planned:   func(g *redistest.Group) { g.Failover() },
		unplanned: func(g *redistest.Group) { g.Servers[0].Kill(); g.WaitFailover(g.Servers[0]) },
	} {
		f[name] = func(t *testing.T) trial {
			g := redistest.StartGroup(t, spec)
			return newTrial(t, deploy(g).URL, func() { fault(g) }).losing()
		}
	}
	return f
}

// In a failover, each master is replaced in turn, so that every name is affected.
func clusterFaults(spec redistest.Spec) faults {
	deploy := func(c *redistest.Cluster) redisDeployment {
		scheme, _, _ := strings.Cut(c.Nodes[0].URL(), ":")
		return deployRedis(spec, scheme+"+cluster://"+strings.Join(c.Addrs(), ","), c.WaitReady, c.Nodes...)
	}
	f := redisFaults(spec, func(t *testing.T, spec redistest.Spec) redisDeployment {
		return deploy(redistest.StartCluster(t, spec))
	})
	f[planned] = func(t *testing.T) trial {
		c := redistest.StartCluster(t, spec)
		return newTrial(t, deploy(c).URL, func() {
			for _, master := range c.Nodes[:3] {
				c.Replica(master).Do("CLUSTER", "FAILOVER")
				testutil.Eventually(t, "the master is a replica", func() bool { return master.Do("ROLE").([]any)[0] == "slave" })
				c.WaitReady()
			}
		})
	}
	f[unplanned] = func(t *testing.T) trial {
		c := redistest.StartCluster(t, spec)
		return newTrial(t, deploy(c).URL, func() {
			for _, master := range c.Nodes[:3] {
				master.Kill()
				time.Sleep(time.Second)
				c.Promote(c.Replica(master))
			}
		}).losing()
	}
	return f
}

// In place of a failover, a quorum has one server that restarts, or that dies.
func redlockFaults() faults {
	start := func(t *testing.T, spec redistest.Spec) redisDeployment {
		a, b, c := redistest.Start(t, spec), redistest.Start(t, spec), redistest.Start(t, spec)
		d := deployRedis(spec, fmt.Sprintf("redlock://%s,%s,%s?max_ttl=1h", a.Addr(), b.Addr(), c.Addr()), func() {}, a, b, c)
		d.URL = enableQuarantine(t, d.Deployment)
		return d
	}
	f := redisFaults(redistest.Spec{}, start)
	f[planned] = func(t *testing.T) trial {
		d := start(t, redistest.Spec{})
		return newTrial(t, d.URL, func() { crash(d.Servers[:1], time.Second) })
	}
	f[unplanned] = func(t *testing.T) trial {
		d := start(t, redistest.Spec{})
		return newTrial(t, d.URL, d.Servers[0].Kill)
	}
	return f
}
