//go:build unix

package cases_test

import (
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// server is a Redis server, and a namespace on it, as one layout sees them.
type server struct {
	*redistest.Server
	layout redisstore.Layout
	prefix string
	user   *url.Userinfo // as whom clients come; nil: the default user
	addr   string        // where they find it

	cluster bool // it is a node that has the namespace
}

// linger is how long a client stays subscribed after its last waiter has left.
const linger = 6 * time.Second

// inRedis runs a case on the server that all cases share, in each layout.
func inRedis(t *testing.T, name string, f func(w *world)) {
	t.Helper()
	eachLayout(t, name, func(w *world) *redistest.Server { return redistest.Shared(w) }, f)
}

// inOwnRedis runs a case on a server of its own, in each layout.
func inOwnRedis(t *testing.T, name string, spec redistest.Spec, f func(w *world)) {
	t.Helper()
	eachLayout(t, name, func(w *world) *redistest.Server { return redistest.Start(w, spec) }, f)
}

func eachLayout(t *testing.T, name string, start func(w *world) *redistest.Server, f func(w *world)) {
	t.Helper()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, name+" "+string(layout), func(w *world) {
			s := start(w)
			w.serve(&server{Server: s, layout: layout, prefix: rand.Text() + ":", addr: s.Addr()})
			f(w)
		})
	}
}

// serve makes s the place of the case.
func (w *world) serve(s *server) {
	w.Helper()
	w.store, w.redis, w.url = "redis", s, s.url(s.addr)
	w.standing = 5 // renewals, what it gives back, its record, its subscriptions
	w.place = func() driver.Store { return w.dial(s, s.addr) }
	newWorld(w)
}

// url is how clients reach the server at addr.
func (s *server) url(addr string) string {
	u := url.URL{Scheme: "redis", User: s.user, Host: addr}
	if s.cluster {
		u.Scheme = "redis+cluster"
	}
	q := url.Values{"layout": {string(s.layout)}}
	if s.prefix != "" {
		q.Set("prefix", s.prefix)
	}
	u.RawQuery = q.Encode()
	return u.String()
}

// dial returns a store whose client reaches s at addr.
func (w *world) dial(s *server, addr string) driver.Store {
	w.Helper()
	o := &redis.Options{Addr: addr, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true}
	if u := s.user; u != nil {
		o.Username = u.Username()
		o.Password, _ = u.Password()
	}
	var rdb redis.UniversalClient
	if s.cluster {
		rdb = redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}, DialerRetries: 1, ContextTimeoutEnabled: true})
	} else {
		rdb = redis.NewClient(o)
	}
	w.Cleanup(func() { _ = rdb.Close() })
	return s.keptBy(w, rdb)
}

// keptBy returns a store over a client of s.
func (s *server) keptBy(w *world, rdb redis.UniversalClient) driver.Store {
	w.Helper()
	store, err := redisstore.NewStore(rdb, &redisstore.Options{Layout: s.layout, Prefix: s.prefix})
	if err != nil {
		w.Fatal(err)
	}
	return store
}

// key is where a lock is kept.
func (s *server) key(name string) string { return s.prefix + name }

// channel is where its release is told.
func (s *server) channel(name string) string {
	if s.layout == redisstore.HashLayout {
		return "redisson_lock__channel:{" + s.key(name) + "}"
	}
	return s.prefix + "{" + s.key(name) + "}:hf:free"
}

// listeners is how many connections listen to a lock's channel.
func (s *server) listeners(name string) int {
	n, _ := s.Do("PUBSUB", "NUMSUB", s.channel(name)).([]any)[1].(int64)
	return int(n)
}

// locks are the keys of the namespace that are neither token counters nor records
// of clients.
func (s *server) locks() (keys []string) {
	for _, key := range s.Do("KEYS", s.prefix+"*").([]any) {
		if key := key.(string); !strings.HasSuffix(key, ":hf:token") && !strings.Contains(key, "{hf:clients}") {
			keys = append(keys, key)
		}
	}
	return keys
}

// keys are all keys of the server.
func (s *server) keys() (keys []string) {
	for _, key := range s.Do("KEYS", "*").([]any) {
		keys = append(keys, key.(string))
	}
	slices.Sort(keys)
	return keys
}

// pttl is what is left of a key's life in ms; -1: for ever, -2: nothing is there.
func (s *server) pttl(key string) int64 { return s.Do("PTTL", key).(int64) }

// stays fails the case if f changes what is at a key, or its end.
func (w *world) stays(key string, f func()) {
	w.Helper()
	before, left := w.redis.Do("DUMP", key), w.redis.pttl(key)
	f()
	if after := w.redis.Do("DUMP", key); after != before {
		w.Errorf("%q has changed", key)
	}
	if now := w.redis.pttl(key); now > left || (now < 0) != (left < 0) {
		w.Errorf("the TTL of %q was %d ms and is %d", key, left, now)
	}
}

// words splits a command line.
func words(line string) []string { return strings.Fields(line) }
