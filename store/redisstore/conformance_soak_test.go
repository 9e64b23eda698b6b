//go:build soak

package redisstore_test

import (
	"crypto/rand"
	"net/url"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestConformanceConfigurations checks the driver contract over each way to reach a
// server, and with no more permissions than docs/stores/redis.md lists.
func TestConformanceConfigurations(t *testing.T) {
	plain, lasting := redistest.Shared(t), redistest.Start(t, redistest.Spec{AOF: true})
	socket, steady := redistest.Start(t, redistest.Spec{Unix: true, AOF: true}), redistest.Start(t, redistest.Spec{Unix: true})
	guarded, group := redistest.Start(t, redistest.Spec{}), redistest.SharedGroup(t)
	concurrently(t, map[string]func(*testing.T){
		"hash-alone":      conforms(atURL(plain.URL(), "peers=none")),
		"string-alone":    restarts(lasting, atURL(lasting.URL(), "layout=string&peers=none")),
		"socket":          restarts(socket, atURL(socket.URL(), "")),
		"socket-string":   conforms(atURL(steady.URL(), "layout=string")),
		"tls":             conformsSecretly(""),
		"tls-string":      conformsSecretly("layout=string&"),
		"own-client":      conforms(ownClient),
		"sentinel":        conforms(atURL(group.URL(), "replicas=1&replicas_timeout=15s")),
		"sentinel-string": conforms(atURL(group.URL(), "layout=string")),
		"acl-hash":        conforms(asUser(guarded, inHashes)),
		"acl-string":      conforms(asUser(guarded, inStrings)),
		"acl-redisson":    conforms(asUser(guarded, withJavas)),

		// On three masters, in names all over them.
		"cluster-own-client": conforms(ownCluster),
		"cluster-hash":       conforms(asMember(inHashes)),
		"cluster-string":     conforms(asMember(inStrings)),
	})
}

func conforms(place func(testing.TB) func() driver.Store) func(*testing.T) {
	return restarts(nil, place)
}

// conformsSecretly is conforms over TLS, with a certificate of the client.
func conformsSecretly(parameters string) func(*testing.T) {
	return func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{TLS: true})
		keys := url.Values{"tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}
		conforms(atURL(s.URL(), parameters+keys.Encode()))(t)
	}
}

// ownClient brings a client of go-redis with its defaults.
func ownClient(tb testing.TB) func() driver.Store {
	rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(tb).Addr()})
	return stores(tb, rdb, &redisstore.Options{Prefix: rand.Text() + ":"})
}

// ownCluster does so for a cluster, in which a replica must have each lock.
func ownCluster(tb testing.TB) func() driver.Store {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(tb).Addrs()})
	return stores(tb, rdb, &redisstore.Options{Prefix: rand.Text() + ":", Replicas: 1, ReplicasTimeout: 15 * time.Second})
}

// asUser opens stores with no more rights than docs/stores/redis.md lists.
func asUser(s *redistest.Server, p part) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		_, address := newUser(tb, s, p.rights(tb))
		return atURL(address, p.parameters)(tb)
	}
}

// asMember opens stores on a cluster with no more rights than docs/stores/redis.md lists.
func asMember(p part) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		c := redistest.SharedCluster(tb)
		user, address := newMember(tb, c, append(p.rights(tb), clusterRights(tb)...))
		tb.Cleanup(func() {
			refused := refusals(c, user)
			for _, asked := range words("config|get slowlog|get cluster|info") { // by the doctor, who makes do without
				delete(refused, asked)
			}
			if len(refused) > 0 {
				tb.Errorf("with all documented rights these were refused: %v", refused)
			}
		})
		return atURL(address, p.parameters)(tb)
	}
}
