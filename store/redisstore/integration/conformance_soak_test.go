//go:build soak

package integration

import (
	"crypto/rand"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestConformanceConfigurations checks the driver contract over each way to reach a
// server, and with no more permissions than docs/stores/redis.md lists.
func TestConformanceConfigurations(t *testing.T) {
	plain, durable := redistest.Shared(t), redistest.Start(t, redistest.Spec{AOF: true})
	durableSocket, socket := redistest.Start(t, redistest.Spec{Unix: true, AOF: true}), redistest.Start(t, redistest.Spec{Unix: true})
	restricted, group := redistest.Start(t, redistest.Spec{}), redistest.SharedGroup(t)
	concurrently(t, sample.PickMap(t.Name(), 5, map[string]func(*testing.T){
		"hash-alone":      conformance(urlStores(plain.URL(), "peers=none")),
		"string-alone":    conformanceWithRestart(durable, urlStores(durable.URL(), "layout=string&peers=none")),
		"socket":          conformanceWithRestart(durableSocket, urlStores(durableSocket.URL(), "")),
		"socket-string":   conformance(urlStores(socket.URL(), "layout=string")),
		"tls":             conformanceTLS(""),
		"tls-string":      conformanceTLS("layout=string&"),
		"user-client":     conformance(userClientStores),
		"sentinel":        conformance(ownStores(group.URL(), "replicas=1&replicas_timeout=15s")),
		"sentinel-string": conformance(ownStores(group.URL(), "layout=string")),
		"acl-hash":        conformance(aclStores(restricted, hashProfile)),
		"acl-string":      conformance(aclStores(restricted, stringProfile)),
		"acl-redisson":    conformance(aclStores(restricted, redissonProfile)),

		// The lock names are spread over three masters.
		"cluster-user-client": conformance(userClusterStores),
		"cluster-hash":        conformance(clusterACLStores(hashProfile)),
		"cluster-string":      conformance(clusterACLStores(stringProfile)),
	}))
}

func conformance(place func(testing.TB) func() driver.Store) func(*testing.T) {
	return conformanceWithRestart(nil, place)
}

// conformanceTLS runs the suite over TLS with a client certificate.
func conformanceTLS(parameters string) func(*testing.T) {
	return func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{TLS: true})
		keys := url.Values{"tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}
		conformance(urlStores(s.URL(), parameters+keys.Encode()))(t)
	}
}

// userClientStores opens stores over a user-supplied go-redis client with default
// options.
func userClientStores(tb testing.TB) func() driver.Store {
	rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(tb).Addr()})
	return storeFactory(tb, rdb, &redisstore.Options{Prefix: rand.Text() + ":", NoRestartPause: true})
}

// userClusterStores is like userClientStores for a cluster. One replica must confirm
// each grant.
func userClusterStores(tb testing.TB) func() driver.Store {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(tb).Addrs()})
	open := storeFactory(tb, rdb, &redisstore.Options{Prefix: rand.Text() + ":", NoRestartPause: true, Replicas: 1, ReplicasTimeout: 15 * time.Second})
	if !redistest.AtLeast(7) {
		return fairOnlyStores(open)
	}
	return open
}

// fairOnlyStores makes the suite check the queue with fair requests. Others get no ticket
// behind a proxy or in a cluster without SPUBLISH.
func fairOnlyStores(open func() driver.Store) func() driver.Store {
	return func() driver.Store { return fairOnly{open().(*redisstore.Store)} }
}

type fairOnly struct{ *redisstore.Store }

func (s fairOnly) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Queue, p.Fair = false, true
	return p
}

// aclStores opens stores with only the permissions that docs/stores/redis.md lists.
func aclStores(s *redistest.Server, p aclProfile) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		_, address := newUser(tb, s, p.permissions(tb))
		return urlStores(address, p.parameters)(tb)
	}
}

// clusterACLStores is like aclStores for a cluster. It also checks that nothing is
// denied.
func clusterACLStores(p aclProfile) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		c := redistest.SharedCluster(tb)
		user, address := newClusterUser(tb, c, append(p.permissions(tb), clusterPermissions(tb)...))
		tb.Cleanup(func() {
			refused := clusterDenials(c, user)
			for command := range strings.FieldsSeq("config|get slowlog|get cluster|info wait") { // optional, and used only by Diagnose
				delete(refused, command)
			}
			if len(refused) > 0 {
				tb.Errorf("denied despite all documented permissions: %v", refused)
			}
		})
		return urlStores(address, p.parameters)(tb)
	}
}

// ownStores is like urlStores, but each store has its own connections, as after Open.
func ownStores(server, parameters string) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		url := withoutPause(server + "?timeout=20s&prefix=app:" + rand.Text() + ":&" + parameters)
		return func() driver.Store {
			s, err := testhook.NewStore(url)
			if err != nil {
				tb.Fatal(err)
			}
			return s
		}
	}
}
