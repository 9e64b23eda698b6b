//go:build soak

package integration

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// holdTwentyLocks is useTwentyLocks with locks that outlive their first TTL.
func holdTwentyLocks(t *testing.T, url string) {
	t.Helper()
	const ttl = 4 * time.Second
	useTwentyLocks(t, url, ttl, func() { time.Sleep(ttl + time.Second) })
}

// checkAddress runs holdTwentyLocks and the conformance suite on a URL without
// parameters.
func checkAddress(url string) func(*testing.T) {
	return func(t *testing.T) {
		holdTwentyLocks(t, url+"?prefix=app:")
		conformance(func(tb testing.TB) func() driver.Store {
			if strings.Contains(tb.Name(), "/voting/") {
				// A quorum's node has one record for all locks, so they must share a shard.
				return oneShardStores(tb, url)
			}
			return fairOnlyStores(urlStores(url, "")(tb))
		})(t)
	}
}

// oneShardStores opens stores whose prefix has a hash tag.
func oneShardStores(tb testing.TB, url string) func() driver.Store {
	rdb, o, err := testhook.Connect(withoutPause(url + "?timeout=20s&prefix={" + rand.Text() + "}:"))
	if err != nil {
		tb.Fatal(err)
	}
	return storeFactory(tb, rdb, o)
}

func TestImitatedProxyConformance(t *testing.T) {
	tests := map[string]func(*testing.T){}
	for mode, rules := range redistest.ProxyModes() {
		tests[mode] = checkAddress(redistest.StartProxy(t, rules, 3).URL())
	}
	concurrently(t, tests)
}

func TestRealProxyConformance(t *testing.T) {
	server := func(t *testing.T) *redistest.Server { return redistest.Start(t, redistest.Spec{}) }
	concurrently(t, map[string]func(*testing.T){
		"envoy":   func(t *testing.T) { checkAddress("redis://" + redistest.StartEnvoy(t, server(t), server(t)))(t) },
		"haproxy": func(t *testing.T) { checkAddress("redis://" + redistest.StartHAProxy(t, server(t)))(t) },
	})
}
