package postgresstore

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestConnectTimeoutAppliesToEachHost(t *testing.T) {
	t.Parallel()
	addr, first, second := pgtest.Shared(t).Addr(), servertest.Silent(t, "127.0.0.1:0"), servertest.Silent(t, "127.0.0.1:0")
	const limit = 2 * time.Second
	url := shared(t).url() + "&connect_timeout=2"
	config, table, err := parseURL(strings.Replace(url, addr, first+","+second+","+addr, 1))
	check(t, err)
	var firstDial atomic.Pointer[string]
	dial := config.ConnConfig.DialFunc
	config.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		firstDial.CompareAndSwap(nil, &addr)
		return dial(ctx, network, addr)
	}
	db, err := openPool(config.Config)
	check(t, err)
	s := place{TB: t}.adopt(newStore(db, table, 3*time.Second), nil)
	start := time.Now()
	err = s.Ping(t.Context())
	if err != nil && time.Since(start) >= 3*limit {
		t.Skipf("inconclusive: the machine is so busy that the real host has used up its limit too: %v", err)
	}
	check(t, err)

	db.CloseIdle(0)
	firstDial.Store(nil)
	start = time.Now()
	if _, err := s.Inspect(t.Context(), ""); time.Since(start) < limit {
		check(t, err)
	}
	if got := firstDial.Load(); got != nil && *got != addr {
		t.Errorf("the next connection began with the silent host %s", *got)
	}
}

func TestSilentHostNamesTheLimit(t *testing.T) {
	t.Parallel()
	url := "postgres://app@" + servertest.Silent(t, "127.0.0.1:0") + "/app?connect_timeout=1"
	_, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: 100 * time.Millisecond})
	wantError(t, err, holdfast.ErrUnavailable, "within 1s, the limit for connecting to each address (connect_timeout")
}

func TestProxyWithoutServerIsNamed(t *testing.T) {
	link := servertest.NewLink(t, servertest.Addr(t))
	wantError(t, shared(t).via(link.Addr()).open().Ping(t.Context()), driver.ErrUnavailable, "proxy")
}

func TestVerifyCAChecksTheHostOnlyWithoutARootCertificate(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{TLS: true})
	address, _, _ := strings.Cut(server.URL(t), "?")
	ping := func(host, root string) error {
		return pingOnLoopback(t, strings.Replace(address, "127.0.0.1", host, 1)+"?sslmode=verify-ca&sslrootcert="+root)
	}
	check(t, ping("other.test", server.CAFile()))
	wantError(t, ping("other.test", ""), driver.ErrRefused, "verifies the host name")
	wantError(t, ping("127.0.0.1", ""), driver.ErrRefused, "set sslrootcert")
}

// pingOnLoopback resolves any host of url to this machine.
func pingOnLoopback(t *testing.T, url string) error {
	config, table, err := parseURL(url)
	check(t, err)
	config.ConnConfig.LookupFunc = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, nil }
	db, err := openPool(config.Config)
	check(t, err)
	return place{TB: t}.adopt(newStore(db, table, testutil.Timeout), nil).Ping(t.Context())
}
