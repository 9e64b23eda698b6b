//go:build soak && unix

package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestSilentSentinelsArePassed(t *testing.T) {
	parallelOrLeakCheck(t)
	g := redistest.SharedGroup(t)
	host, links := dnstest.Host(t, g.Sentinels[0].Addr(), g.Sentinels[1].Addr(), g.Sentinels[2].Addr())
	links[0].DropRequests()
	links[1].DropRequests()
	for _, hosts := range []string{host, links[0].Addr() + "," + links[1].Addr() + "," + links[2].Addr()} {
		openAndLock(t, "redis+sentinel://"+hosts+"/"+redistest.GroupName, nil)
	}
	links[2].DropRequests()
	wantOpenError(t, "redis+sentinel://"+links[2].Addr()+"/"+redistest.GroupName, "the limit for a sentinel")
}

func TestLongDialTimeoutDoesNotWaitForASilentSentinel(t *testing.T) {
	parallelOrLeakCheck(t)
	g := redistest.SharedGroup(t)
	silent := servertest.NewLink(t, g.Sentinels[0].Addr())
	silent.DropRequests()
	url := "redis+sentinel://" + silent.Addr() + "," + g.Sentinels[1].Addr() + "/" + redistest.GroupName + "?dial_timeout=1m"
	openAndLock(t, url, &holdfast.Options{NoPing: true})
}

func TestSilentClusterSeedsArePassed(t *testing.T) {
	parallelOrLeakCheck(t)
	addrs := redistest.SharedCluster(t).Addrs()
	host, links := dnstest.Host(t, addrs[:3]...)
	links[0].DropRequests()
	for _, addr := range addrs { // go-redis replaces the nodes' loopback address by the seed's name.
		servertest.NewLinkAt(t, "127.0.0.3:"+servertest.Port(addr), addr)
	}
	for _, hosts := range []string{host, links[0].Addr() + "," + links[1].Addr() + "," + links[2].Addr()} {
		for range 12 { // The seeds are tried in random order.
			openAndLock(t, "redis+cluster://"+hosts, &holdfast.Options{NoPing: true})
		}
	}
}

func TestSlowClusterSeedIsAwaitedBesideADeadOne(t *testing.T) {
	parallelOrLeakCheck(t)
	slow := servertest.NewLink(t, redistest.SharedCluster(t).Addrs()[0])
	slow.Delay(200 * time.Millisecond)
	for range 6 { // The seeds are tried in random order.
		openAndLock(t, "redis+cluster://"+servertest.Addr(t)+","+slow.Addr(), &holdfast.Options{NoPing: true})
	}
}

// stalledURL starts n servers with TLS, which reply late.
func stalledURL(t *testing.T, scheme string, n int) string {
	var hosts []string
	servers := redistest.StartSeveral(t, redistest.Spec{TLS: true}, n)
	for _, s := range servers {
		host, links := dnstest.Host(t, s.Addr())
		links[0].Stall()
		hosts = append(hosts, host)
	}
	s := servers[0]
	return scheme + "://" + strings.Join(hosts, ",") + "?tls_ca=" + s.CAFile() + "&tls_cert=" + s.CertFile() + "&tls_key=" + s.KeyFile()
}

func TestDialTimeoutIsHonored(t *testing.T) {
	parallelOrLeakCheck(t)
	url := stalledURL(t, "rediss", 1)
	wantOpenError(t, url+"&dial_timeout=100ms", "dial_timeout")
	openAndLock(t, url+"&dial_timeout=20s", nil)
}

func TestQuorumHonorsItsTimeouts(t *testing.T) {
	parallelOrLeakCheck(t)
	for _, param := range []string{"&timeout=20s", "&dial_timeout=20s"} {
		openAndLock(t, stalledURL(t, "redlocks", 3)+"&quarantine=off"+param, nil)
	}
}
