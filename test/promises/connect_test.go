//go:build unix

package promises

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestSilentAddressIsPassed(t *testing.T) {
	eachRoute(t, stores.Without(stores.Embedded), silentAddressIsPassed)
}

func silentAddressIsPassed(r route) {
	r, addresses, _ := r.byName(3)
	addresses[0].silence()
	addresses[1].refuse()
	servertest.Check(r, lockNewName(r.T, r.open()))
}

func TestChangedAddressesAreFollowed(t *testing.T) {
	eachRoute(t, stores.Without(stores.Embedded), func(r route) {
		r, addresses, keep := r.byName(2)
		keep(addresses[0])
		c := r.open()
		keep(addresses[1])
		addresses[0].refuse()
		testutil.Eventually(r, "a lock is acquired", func() bool { return lockNewName(r.T, c) == nil })
	})
}

func TestHostsWithoutAnAddressArePassed(t *testing.T) {
	eachRoute(t, stores.With(stores.Elected), func(r route) {
		r.via("unknown.test:1").wantFailure("no such host")
		r.via("unknown.test:1," + r.Servers[0].Addr()).open()
	})
}

func TestSilenceNamesTheLimit(t *testing.T) {
	eachRoute(t, stores.Without(stores.Embedded), func(r route) {
		r, addresses, _ := r.byName(2)
		slices.Concat(addresses...).silence()
		r.with("timeout=100ms").wantFailure("timeout in the URL", "tls=true", "TLS")
	})
}

func TestProxyWithoutAServerIsNamed(t *testing.T) {
	t.Parallel()
	addr := closingPort(t, func(net.Conn) {})
	name, _ := dnstest.Host(t, addr, addr)
	for _, host := range []string{addr, name} {
		for _, url := range []string{
			"etcd://" + host, "zookeeper://" + host, "redis://" + host, "redis+cluster://" + host, "redis+sentinel://" + host + "/m",
			"etcd://" + host + "?tls=true", "zookeeper://" + host + "?tls=true", "rediss://" + host,
		} {
			route{t, stores.Deployment{URL: url}}.wantFailure("proxy", "needs tls=true", "so use rediss", "the server closed")
		}
	}
}

func TestUnansweredTLSProbeNamesBothCauses(t *testing.T) {
	t.Parallel()
	addr := closingPort(t, func(conn net.Conn) {
		start := make([]byte, 2)
		if _, _ = io.ReadFull(conn, start); string(start) == "\x16\x03" { // a TLS handshake
			<-t.Context().Done()
		}
	})
	urls := []string{"etcd://" + addr, "zookeeper://" + addr, "redis://" + addr}
	if testutil.Soak {
		urls = append(urls, "mongodb://"+addr+"/d")
	}
	var all sync.WaitGroup
	for _, url := range urls {
		all.Go(func() {
			_, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
			if text := fmt.Sprint(err); !strings.Contains(text, "if the port serves TLS") || !strings.Contains(text, "if a proxy") {
				t.Errorf("%s: got %v, want both TLS and a proxy as possible causes", url, err)
			}
		})
	}
	all.Wait()
}

// closingPort returns an address that closes each connection when serve returns.
func closingPort(t *testing.T, serve func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() { serve(conn); conn.Close() }()
		}
	}()
	return l.Addr().String()
}
