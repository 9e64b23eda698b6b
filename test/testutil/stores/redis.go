package stores

import (
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// These deployments of Redis take seconds to start, so they are not in [All]. A test that
// needs them adds them to its list.
var (
	RedisSentinel = Store{Name: "sentinel", start: startSentinel}
	RedisCluster  = Store{Name: "cluster", start: startCluster}
)

func startRedis(tb testing.TB, password string) Deployment {
	return redisDeployment("redis", password, redistest.Start(tb, redistest.Spec{Password: password}))
}

// startRedlock turns the quarantine off, because new servers would otherwise grant nothing.
func startRedlock(tb testing.TB, password string) Deployment {
	start := func() *redistest.Server { return redistest.Start(tb, redistest.Spec{Password: password}) }
	d := redisDeployment("redlock", password, start(), start(), start())
	d.URL += "?quarantine=off"
	return d
}

func startSentinel(tb testing.TB, password string) Deployment {
	g := redistest.StartGroup(tb, redistest.Spec{Password: password})
	d := redisDeployment("redis+sentinel", password, g.Sentinels...)
	d.URL += "/" + redistest.GroupName
	return d
}

func startCluster(tb testing.TB, password string) Deployment {
	return redisDeployment("redis+cluster", password, redistest.StartCluster(tb, redistest.Spec{Password: password}).Nodes...)
}

func redisDeployment(scheme, password string, servers ...*redistest.Server) Deployment {
	var d Deployment
	var addrs []string
	for _, s := range servers {
		d.Servers, addrs = append(d.Servers, s), append(addrs, s.Addr())
	}
	u := url.URL{Scheme: scheme, Host: strings.Join(addrs, ",")}
	if password != "" {
		u.User = url.UserPassword("", password)
	}
	d.URL = u.String()
	return d
}
