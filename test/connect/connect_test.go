//go:build unix

package connect

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/dnstest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func TestSilentAddressIsPassed(t *testing.T) { each(t, plainStores, testSilentAddress) }

func testSilentAddress(t *testing.T, url string) {
	url, links := byName(t, url, 3)
	links[0].DropRequests()
	links[1].Refuse()
	servertest.Check(t, lockOnce(t, open(t, url, nil)))
}

func TestChangedAddressesAreFollowed(t *testing.T) {
	each(t, plainStores, func(t *testing.T, url string) {
		url, links := byName(t, url, 2)
		dnstest.Set(addrOf(t, url), links[0])
		c := open(t, url, nil)
		dnstest.Set(addrOf(t, url), links[1])
		links[0].Refuse()
		links[0].Reset()
		testutil.Eventually(t, "a lock is acquired", func() bool { return lockOnce(t, c) == nil })
	})
}

func TestHostsWithoutAnAddressArePassed(t *testing.T) {
	each(t, ensembles(), func(t *testing.T, url string) {
		wantFailure(t, servertest.WithAddr(t, url, "unknown.test:1"), "no such host")
		open(t, servertest.WithAddr(t, url, "unknown.test:1,"+addrOf(t, url)), nil)
	})
}

func TestRedisPrefersTheAddressOfTheMaster(t *testing.T) {
	t.Parallel()
	master := redistest.Start(t, redistest.Spec{Password: "secret"})
	replica := redistest.Start(t, redistest.Spec{Password: "secret"})
	replica.Do("replicaof", "127.0.0.1", servertest.Port(master.Addr()))
	host, links := dnstest.Host(t, replica.Addr(), master.Addr())
	url := servertest.WithAddr(t, master.URL(), host)
	servertest.Check(t, lockOnce(t, open(t, url, &holdfast.Options{Timeout: testutil.Timeout})))
	links[1].Refuse()
	wantFailure(t, url, "replica")
}

func TestProxyWithoutAServerIsNamed(t *testing.T) {
	t.Parallel()
	addr := closingProxy(t)
	name, _ := dnstest.Host(t, addr, addr)
	for _, host := range []string{addr, name} {
		for _, url := range []string{
			"etcd://" + host, "zookeeper://" + host, "redis://" + host, "redis+cluster://" + host, "redis+sentinel://" + host + "/m",
			"etcd://" + host + "?tls=true", "zookeeper://" + host + "?tls=true", "rediss://" + host,
		} {
			wantFailure(t, url, "proxy", "needs tls=true", "so use rediss", "the server closed")
		}
	}
}

func TestSilenceNamesTheLimit(t *testing.T) {
	each(t, plainStores, func(t *testing.T, url string) {
		url, links := byName(t, url, 2)
		for _, link := range links {
			link.DropRequests()
		}
		wantFailure(t, withParam(url, "timeout=100ms"), "timeout in the URL", "tls=true", "TLS")
	})
}

func TestUnansweredTLSProbeNamesBothCauses(t *testing.T) {
	t.Parallel()
	addr := slowTLSPort(t)
	var all sync.WaitGroup
	for _, url := range []string{"etcd://" + addr, "zookeeper://" + addr, "redis://" + addr, "mongodb://" + addr + "/d"} {
		all.Go(func() {
			_, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
			if text := fmt.Sprint(err); !strings.Contains(text, "if the port serves TLS") || !strings.Contains(text, "if a proxy") {
				t.Errorf("%s: got %v, want both TLS and a proxy as possible causes", url, err)
			}
		})
	}
	all.Wait()
}

// slowTLSPort returns an address that closes plain connections and never answers a TLS handshake.
func slowTLSPort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				defer conn.Close()
				start := make([]byte, 2)
				if _, _ = io.ReadFull(conn, start); string(start) == "\x16\x03" {
					<-t.Context().Done()
				}
			}()
		}
	}()
	return l.Addr().String()
}
