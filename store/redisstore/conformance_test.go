package redisstore_test

import (
	"crypto/rand"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestConformance: the store keeps the contract over each way to reach a server,
// in each layout, and with no more rights than docs/redis.md lists.
func TestConformance(t *testing.T) {
	plain, lasting := redistest.Shared(t), redistest.Start(t, redistest.Spec{AOF: true})
	socket, steady := redistest.Start(t, redistest.Spec{Unix: true, AOF: true}), redistest.Start(t, redistest.Spec{Unix: true})
	guarded, group := redistest.Start(t, redistest.Spec{}), redistest.SharedGroup(t)
	concurrently(t, map[string]func(*testing.T){
		"hash":            conforms(atURL(plain.URL(), "")),
		"string":          conforms(atURL(plain.URL(), "layout=string")),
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

// concurrently runs tests that mostly sleep, all at the same time: more than
// t.Parallel would on a small machine.
func concurrently(t *testing.T, tests map[string]func(*testing.T)) {
	var all sync.WaitGroup
	for name, test := range tests {
		all.Go(func() { t.Run(name, test) })
	}
	all.Wait()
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

// restarts is conforms over a server that the suite may restart.
func restarts(s *redistest.Server, place func(testing.TB) func() driver.Store) func(*testing.T) {
	var restart func(forget bool)
	if s != nil {
		restart = func(forget bool) {
			if s.Kill(); forget {
				s.Wipe()
			}
			s.Restart()
		}
	}
	return func(t *testing.T) {
		// Longer than a busy machine stalls. The case about what a wait leaves
		// looks after 255 twentieths: just after a subscription has lingered.
		drivertest.Run(t, drivertest.Harness{Place: place, Unit: 440 * time.Millisecond, Restart: restart})
	}
}

// atURL opens stores over the connections of one URL, under a prefix of their own.
func atURL(server, parameters string) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		rdb, o, err := redisstore.Connect(server + "?timeout=20s&prefix=app:" + rand.Text() + ":&" + parameters)
		if err != nil {
			tb.Fatal(err)
		}
		return stores(tb, rdb, o)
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

func stores(tb testing.TB, rdb redis.UniversalClient, o *redisstore.Options) func() driver.Store {
	tb.Cleanup(func() { _ = rdb.Close() })
	return func() driver.Store {
		s, err := redisstore.NewStore(rdb, o)
		if err != nil {
			tb.Fatal(err)
		}
		return s
	}
}

// asUser opens stores with no more rights than docs/redis.md lists.
func asUser(s *redistest.Server, p part) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		_, address := newUser(tb, s, p.rights(tb))
		return atURL(address, p.parameters)(tb)
	}
}
