package integration

import (
	"context"
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// Hosted services close connections whose credentials have expired.
//
// The test is not parallel, because TLS handshakes must fit into the fixed limit of Unlock.
func TestClosedIdleConnectionsFailNoCall(t *testing.T) {
	spec := redistest.Spec{TLS: true}
	t.Run("server", func(t *testing.T) {
		t.Parallel()
		s := redistest.Start(t, spec)
		checkIdleURL(t, s.URL(), s)
		for _, o := range []redis.Options{{}, {MaxRetries: -1, ContextTimeoutEnabled: true, PoolFIFO: true}} {
			o.Addr, o.TLSConfig, o.ReadTimeout = s.Addr(), tlsConfig(t, s), waitTimeout
			rdb := redis.NewClient(&o)
			checkIdleUserClient(t, rdb, func() { fillPool(t, rdb, 6) }, s) // more than go-redis tries
		}
	})
	t.Run("redlock", func(t *testing.T) {
		t.Parallel()
		certs := servertest.NewCertificates(t, t.TempDir())
		var links []*redistest.Link
		var addrs []string
		for range 3 {
			link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
			link.ServeTLS(certs)
			links, addrs = append(links, link), append(addrs, link.Addr())
		}
		c := openURL(t, "redlocks://"+strings.Join(addrs, ",")+"?quarantine=off&tls_ca="+certs.CAFile())
		reset := func() {
			for _, link := range links {
				link.Reset()
			}
		}
		checkCallsAfter(t, c, reset)
	})
	if !testutil.Soak {
		return
	}
	t.Run("sentinel", func(t *testing.T) {
		t.Parallel()
		g := redistest.StartGroup(t, spec)
		servers := append([]*redistest.Server{g.Master()}, g.Sentinels...)
		checkIdleURL(t, g.URL(), servers...)
		o := failoverOptions(g)
		o.TLSConfig, o.ReadTimeout = tlsConfig(t, g.Master()), waitTimeout
		rdb := redis.NewFailoverClient(o)
		checkIdleUserClient(t, rdb, func() { fillPool(t, rdb, 6) }, servers...)
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		c := redistest.StartCluster(t, spec)
		checkIdleURL(t, "rediss+cluster://"+c.Addrs()[0], c.Nodes...)
		rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), TLSConfig: tlsConfig(t, c.Nodes[0]), ReadTimeout: waitTimeout})
		checkIdleUserClient(t, rdb, func() {}, c.Nodes...)
	})
}

func tlsConfig(t *testing.T, s *redistest.Server) *tls.Config {
	config, err := s.TLSConfig()
	servertest.Check(t, err)
	return config
}

// fillPool leaves n idle connections in the pool of rdb.
func fillPool(t *testing.T, rdb *redis.Client, n int) {
	for range n {
		conn := rdb.Conn()
		defer conn.Close()
		_ = conn.Ping(t.Context()) // The server may have closed it earlier.
	}
}

func disconnectClients(servers []*redistest.Server) {
	for _, s := range servers {
		s.Do("CLIENT", "KILL", "TYPE", "normal")
	}
}

func checkIdleURL(t *testing.T, url string, servers ...*redistest.Server) {
	s := servers[0]
	t.Run("Open", func(t *testing.T) {
		c, store := openStore(t, url+"?tls_ca="+s.CAFile()+"&tls_cert="+s.CertFile()+"&tls_key="+s.KeyFile(), *longTimeout)
		testhook.PauseRegistry(store)
		checkCallsAfter(t, c, func() { disconnectClients(servers) })
	})
}

func checkIdleUserClient(t *testing.T, rdb redis.UniversalClient, use func(), servers ...*redistest.Server) {
	t.Run("New", func(t *testing.T) {
		checkCallsAfter(t, newEnv(t, nil, redisstore.HashLayout).over(rdb), func() { use(); disconnectClients(servers) })
	})
}

// checkCallsAfter checks that calls which do not wait succeed, each after a call of disconnect.
func checkCallsAfter(t *testing.T, c *holdfast.Client, disconnect func()) {
	servertest.Check(t, c.Do(t.Context(), "connect", noop))
	var l *holdfast.Lease
	for _, call := range []func(context.Context) error{
		func(ctx context.Context) (err error) { l, err = c.Mutex("k", nil).TryLock(ctx); return err },
		func(ctx context.Context) error { return l.Extend(ctx, 30*time.Second) },
		func(ctx context.Context) error { _, err := c.Holders(ctx); return err },
		func(context.Context) error { return l.Unlock() },
		c.Ping,
	} {
		disconnect()
		time.Sleep(5 * time.Millisecond) // A connection that was just used is not checked.
		servertest.Check(t, call(t.Context()))
	}
}

func TestCloseSucceedsAfterATLSConnectionWasReset(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{tls: true})
	e.link.Reset()
	e.closeClient()
}
