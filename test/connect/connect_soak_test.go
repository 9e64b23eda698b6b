//go:build soak && unix

package connect

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/dnstest"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

func init() {
	plainStores["zookeeper"] = func(tb testing.TB) string { return zktest.Shared(tb).URL(tb) }
	for _, name := range stores.SoakOnly {
		plainStores[name] = stores.Named(name).URL
	}
}

func TestEveryStoreIsCovered(t *testing.T) {
	const ownTests = "it chooses among hosts in its own way, which its package tests"
	stores.CheckCovered(t, slices.Collect(maps.Keys(plainStores)), map[string]string{
		"sqlite":   "it has no server",
		"redlock":  "it connects to each server as the Redis store does",
		"postgres": ownTests,
		"mysql":    ownTests,
	})
}

var tlsStores = map[string]starter{
	"etcd":    func(tb testing.TB) string { return etcdtest.Start(tb, etcdtest.Options{TLS: true}).URL(tb) },
	"mongodb": func(tb testing.TB) string { return mongotest.Start(tb, mongotest.Options{TLS: true}).URL(tb) },
	"redis": func(tb testing.TB) string {
		s := redistest.Start(tb, redistest.Spec{TLS: true, Password: "secret"})
		return s.URL() + "?tls_ca=" + s.CAFile() + "&tls_cert=" + s.CertFile() + "&tls_key=" + s.KeyFile()
	},
	"zookeeper": func(tb testing.TB) string { return zktest.Start(tb, zktest.Options{TLS: true}).URL(tb) },
}

func TestNameIsKeptForTLS(t *testing.T) {
	each(t, tlsStores, func(t *testing.T, url string) {
		open(t, withParam(url, "timeout=1m"), nil) // A new JVM is slow.
		testSilentAddress(t, url)
	})
}

func TestTLSPortIsRecognized(t *testing.T) {
	each(t, tlsStores, func(t *testing.T, url string) {
		open(t, withParam(url, "timeout=1m"), nil)
		scheme, _, _ := strings.Cut(url, ":")
		if scheme == "rediss" {
			wantFailure(t, "redis://"+addrOf(t, url), "use rediss://", "proxy")
		} else {
			wantFailure(t, scheme+"://"+addrOf(t, url), "tls=true", "proxy")
		}
	})
}

func TestLeaseSurvivesAFrozenServerBehindOneName(t *testing.T) {
	type server interface {
		Addr() string
		Freeze()
		Thaw()
	}
	test := func(t *testing.T, url string, servers ...server) {
		t.Parallel()
		host, _ := dnstest.Host(t, servers[0].Addr(), servers[1].Addr(), servers[2].Addr())
		c := open(t, url+host+"/locks", nil)
		lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 15 * time.Second}).Lock(t.Context())
		servertest.Check(t, err)
		defer lease.Unlock()
		servers[0].Freeze()
		defer servers[0].Thaw()
		time.Sleep(20 * time.Second)
		servertest.Check(t, lease.Check())
		servertest.Check(t, lockOnce(t, c))
	}
	t.Run("etcd", func(t *testing.T) {
		s := etcdtest.StartEnsemble(t, etcdtest.Options{}).Servers
		test(t, "etcd://", s[0], s[1], s[2])
	})
	t.Run("zookeeper", func(t *testing.T) {
		s := zktest.StartEnsemble(t, zktest.Options{}).Servers
		test(t, "zookeeper://", s[0], s[1], s[2])
	})
}

func TestDoctorChecksEachAddressOfEtcd(t *testing.T) {
	t.Parallel()
	url, links := byName(t, plainStores["etcd"](t), 2)
	links[1].Refuse()
	findings, err := open(t, url, nil).Diagnose(t.Context())
	servertest.Check(t, err)
	if f := findings[0]; f.Check != "member" || !strings.Contains(f.Node, links[1].Addr()) {
		t.Errorf("the first finding is %+v, want one about %s", f, links[1].Addr())
	}
}

func TestSilentSentinelsArePassed(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	host, links := dnstest.Host(t, g.Sentinels[0].Addr(), g.Sentinels[1].Addr(), g.Sentinels[2].Addr())
	links[0].DropRequests()
	links[1].DropRequests()
	for _, hosts := range []string{host, links[0].Addr() + "," + links[1].Addr() + "," + links[2].Addr()} {
		servertest.Check(t, lockOnce(t, open(t, "redis+sentinel://"+hosts+"/"+redistest.GroupName, nil)))
	}
	links[2].DropRequests()
	wantFailure(t, "redis+sentinel://"+links[2].Addr()+"/"+redistest.GroupName, "the limit for a sentinel")
}

func TestLongDialTimeoutDoesNotWaitForASilentSentinel(t *testing.T) {
	t.Parallel()
	g := redistest.SharedGroup(t)
	silent := servertest.NewLink(t, g.Sentinels[0].Addr())
	silent.DropRequests()
	url := "redis+sentinel://" + silent.Addr() + "," + g.Sentinels[1].Addr() + "/" + redistest.GroupName + "?dial_timeout=1m"
	servertest.Check(t, lockOnce(t, open(t, url, &holdfast.Options{NoPing: true})))
}

func TestSilentClusterSeedsArePassed(t *testing.T) {
	t.Parallel()
	addrs := redistest.SharedCluster(t).Addrs()
	host, links := dnstest.Host(t, addrs[:3]...)
	links[0].DropRequests()
	for _, addr := range addrs { // go-redis replaces the nodes' loopback address by the seed's name.
		servertest.NewLinkAt(t, "127.0.0.3:"+servertest.Port(addr), addr)
	}
	for _, hosts := range []string{host, links[0].Addr() + "," + links[1].Addr() + "," + links[2].Addr()} {
		for range 12 { // The seeds are tried in random order.
			servertest.Check(t, lockOnce(t, open(t, "redis+cluster://"+hosts, &holdfast.Options{NoPing: true})))
		}
	}
}

// stall holds the requests of the links for longer than any default limit.
func stall(t *testing.T, links ...*servertest.Link) {
	for _, link := range links {
		link.HoldRequests()
		timer := time.AfterFunc(7*time.Second, link.Resume)
		t.Cleanup(func() { timer.Stop() })
	}
}

func TestSilentNameServerDelaysOnlyItsHost(t *testing.T) {
	each(t, ensembles(), func(t *testing.T, url string) {
		open(t, servertest.WithAddr(t, url, dnstest.Silent(t)+":1,"+addrOf(t, url)), nil)
	})
}

func TestLongTimeoutIsHonored(t *testing.T) {
	each(t, plainStores, func(t *testing.T, url string) {
		url, links := byName(t, url, 2)
		links[1].Refuse()
		stall(t, links[0])
		open(t, withParam(url, "timeout=10s"), nil)
	})
}

func TestSlowHandshakeIsNotCutShort(t *testing.T) {
	t.Parallel()
	url, links := byName(t, tlsStores["etcd"](t), 1)
	links[0].Delay(1500 * time.Millisecond)
	open(t, withParam(url, "timeout=30s"), nil)
}

func TestDialTimeoutIsHonored(t *testing.T) {
	t.Parallel()
	url, links := byName(t, tlsStores["redis"](t), 1)
	stall(t, links...)
	wantFailure(t, withParam(url, "dial_timeout=100ms"), "dial_timeout")
	open(t, withParam(url, "dial_timeout=20s"), nil)
}

func TestQuorumHonorsItsTimeouts(t *testing.T) {
	t.Parallel()
	for _, param := range []string{"timeout=20s", "dial_timeout=20s"} {
		var links []*servertest.Link
		var addrs []string
		var query string
		for range 3 {
			s := redistest.Start(t, redistest.Spec{TLS: true})
			link := servertest.NewLink(t, s.Addr())
			links, addrs = append(links, link), append(addrs, link.Addr())
			query = "?tls_insecure=true&quarantine=off"
			s.Do("config", "set", "tls-auth-clients", "no")
		}
		stall(t, links...)
		open(t, "redlocks://"+strings.Join(addrs, ",")+query+"&"+param, nil)
	}
}
