package integration

import (
	"context"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// worstFindings returns the most severe finding of each check of the server at url.
func worstFindings(t *testing.T, url string) map[string]driver.Finding {
	t.Helper()
	return worstFindingsOf(t, urlStores(url, "")(t)())
}

// worstFindingsOf is like worstFindings for a store, which it closes.
func worstFindingsOf(t *testing.T, store driver.Store) map[string]driver.Finding {
	t.Helper()
	defer store.Close(t.Context())
	found, err := store.Diagnose(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	worst := map[string]driver.Finding{}
	for _, f := range found {
		if f.Severity > worst[f.Check].Severity {
			worst[f.Check] = f
		}
	}
	return worst
}

func checkFinding(t *testing.T, found map[string]driver.Finding, check string, want driver.Severity, text string) {
	t.Helper()
	if f := found[check]; f.Severity != want || !strings.Contains(f.Found, text) {
		t.Errorf("%s finding = %+v, want %v and %q", check, f, want, text)
	}
}

func TestDoctorBehindEnvoy(t *testing.T) {
	t.Parallel()
	p := redistest.StartProxy(t, redistest.ProxyRules{Envoy: true}, 1)
	found := worstFindings(t, p.URL())
	checkFinding(t, found, "proxy", driver.Unchecked, "at least 1 server")
	checkFinding(t, found, "cluster", 0, "")
	checkFinding(t, found, "clock", driver.Fine, "")
	checkFinding(t, found, "replicas", driver.Fine, "none connected")
	checkFinding(t, found, "rights", driver.Warning, "proxy does not offer SUBSCRIBE")

	// Without scripts, only the proxy's own replies are left.
	p.Shards[0].Do("ACL", "SETUSER", "default", "-eval")
	found = worstFindings(t, p.URL())
	checkFinding(t, found, "cluster", 0, "")
	for _, check := range []string{"clock", "replicas", "persistence"} {
		checkFinding(t, found, check, driver.Unchecked, "")
	}
}

func TestDoctorExaminesEachShard(t *testing.T) {
	t.Parallel()
	bad := redistest.Start(t, redistest.Spec{Clock: true, Args: strings.Fields("--maxmemory 100mb --maxmemory-policy allkeys-lru")})
	bad.Skew(time.Hour)
	p := redistest.NewProxy(t, redistest.ProxyRules{CrossSlot: true}, redistest.Shared(t), bad)
	found := worstFindings(t, p.URL())
	checkFinding(t, found, "proxy", driver.Unchecked, "at least 2 servers")
	checkFinding(t, found, "eviction", driver.Critical, "allkeys-lru")
	checkFinding(t, found, "clock", driver.Warning, "ahead")
	checkFinding(t, found, "settings", driver.Unchecked, "which shard")
}

func TestDoctorBehindProxyWithoutServerCommands(t *testing.T) {
	t.Parallel()
	p := redistest.NewProxy(t, redistest.ProxyRules{Reject: func(command []string) redistest.Error {
		switch command[0] {
		case "hello", "info", "time", "config", "slowlog", "cluster":
			return redistest.Error("unsupported command '" + command[0] + "'")
		}
		return ""
	}}, redistest.Shared(t))
	found := worstFindings(t, p.URL())
	checkFinding(t, found, "settings", driver.Unchecked, "proxy refuses CONFIG GET")
	for _, check := range []string{"rights", "clock", "eviction"} {
		checkFinding(t, found, check, driver.Fine, "")
	}
}

func TestDoctorOnWrappedClients(t *testing.T) {
	t.Parallel()
	diagnose := func(rdb redis.UniversalClient) map[string]driver.Finding {
		wrapper := struct{ redis.UniversalClient }{rdb}
		found := worstFindingsOf(t, storeFactory(t, wrapper, &redisstore.Options{Client: *longTimeout})())
		checkFinding(t, found, "proxy", 0, "")
		checkFinding(t, found, "rights", driver.Fine, "")
		checkFinding(t, found, "eviction", driver.Fine, "")
		return found
	}
	found := diagnose(redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr(), ReadTimeout: waitTimeout}))
	checkFinding(t, found, "cluster", 0, "")
	checkFinding(t, found, "failover-time", 0, "")
	found = diagnose(redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs(), ReadTimeout: waitTimeout}))
	checkFinding(t, found, "cluster", driver.Fine, "all slots are served")
	checkFinding(t, found, "failover-time", driver.Fine, "by cluster-node-timeout")
}

func TestDoctorNamesRenamedCommands(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "TIME", "", "--rename-command", "HDEL", ""}})
	found := worstFindings(t, s.URL())
	checkFinding(t, found, "clock", driver.Unchecked, "TIME")
	checkFinding(t, found, "rights", driver.Critical, "does not offer HDEL, TIME")
}

// A lateHandshakeConn times out when it is asked to send a handshake.
type lateHandshakeConn struct{ net.Conn }

func (c lateHandshakeConn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), script.Status.Text()) {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(p)
}

func TestRightsAreUncheckedIfTheHandshakeTimesOut(t *testing.T) {
	t.Parallel()
	rdb := redis.NewClient(&redis.Options{
		Addr: redistest.Shared(t).Addr(), MaxRetries: -1, ReadTimeout: waitTimeout,
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return lateHandshakeConn{conn}, err
		},
	})
	found := worstFindingsOf(t, storeFactory(t, rdb, &redisstore.Options{Client: *longTimeout})())
	checkFinding(t, found, "rights", driver.Unchecked, "cannot check")
}
