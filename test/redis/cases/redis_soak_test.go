//go:build soak && unix

package cases

import (
	"context"
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// The cases mostly sleep, so two cores can serve this many.
func TestMain(m *testing.M) { scenario.Main(m, 16) }

type env struct {
	*scenario.Env
	redis *server
}

// inRealTime runs a variant of a case, which chooses its own server.
func inRealTime(t *testing.T, name string, f func(e *env)) {
	t.Run(name, func(t *testing.T) {
		servertest.Command(t) // The compiler would slow the timed tests.
		t.Parallel()
		f(&env{Env: scenario.New(t, stores.Deployment{Store: stores.Named("redis")})})
	})
}

// AllFree also notices keys that are no holds.
func (e *env) AllFree() bool { return len(e.redis.locks()) == 0 }

// Remove deletes a lock's key.
func (e *env) Remove(name string) {
	e.Must(name+" is held", e.redis.Do("DEL", e.redis.key(name)) == int64(1))
}

// wantFinding fails the test unless Diagnose reports check with the given severity.
func (e *env) wantFinding(check string, severity holdfast.Severity) {
	e.Helper()
	found, err := e.openURL(e.URL).Diagnose(context.Background())
	if err != nil {
		e.Fatal(err)
	}
	if !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == check && f.Severity == severity }) {
		e.Errorf("Diagnose returned no %v finding for %s: %+v", severity, check, found)
	}
}

// openURL opens a client that is closed when the test ends.
func (e *env) openURL(url string) *holdfast.Client {
	e.Helper()
	c, err := holdfast.Open(context.Background(), url, nil)
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = c.Close(context.Background()) }) // the test may have closed it already
	return c
}

// server is a Redis server and the settings with which a test's clients use it.
type server struct {
	*redistest.Server
	layout redisstore.Layout
	prefix string
	user   *url.Userinfo // nil for the default user
	addr   string        // the address that clients dial, which may be a proxy

	cluster bool // the server is a Redis Cluster node
}

// inRedis runs f on the shared server, once per layout.
func inRedis(t *testing.T, name string, f func(e *env)) {
	t.Helper()
	eachLayout(t, name, func(e *env) *redistest.Server { return redistest.Shared(e) }, f)
}

// inOwnRedis runs f on a dedicated server, once per layout.
func inOwnRedis(t *testing.T, name string, spec redistest.Spec, f func(e *env)) {
	t.Helper()
	eachLayout(t, name, func(e *env) *redistest.Server { return redistest.Start(e, spec) }, f)
}

func eachLayout(t *testing.T, name string, start func(e *env) *redistest.Server, f func(e *env)) {
	t.Helper()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		inRealTime(t, name+" "+string(layout), func(e *env) {
			s := start(e)
			e.useRedis(&server{Server: s, layout: layout, prefix: rand.Text() + ":", addr: s.Addr()})
			f(e)
		})
	}
}

// useRedis points the environment at s.
func (e *env) useRedis(s *server) {
	e.Helper()
	e.redis, e.URL = s, s.url(s.addr)
	e.NewStore = func() driver.Store { return e.dial(s, s.addr) }
}

// url returns the store URL for reaching the server at addr.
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
func (e *env) dial(s *server, addr string) driver.Store {
	e.Helper()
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
	e.Cleanup(func() { _ = rdb.Close() })
	return s.newStore(e, rdb)
}

// newStore returns a store that uses rdb with the server's layout and prefix.
func (s *server) newStore(e *env, rdb redis.UniversalClient) driver.Store {
	e.Helper()
	store, err := redisstore.NewStore(rdb, &redisstore.Options{Layout: s.layout, Prefix: s.prefix, NoRestartPause: true})
	if err != nil {
		e.Fatal(err)
	}
	return store
}

// key returns a lock's Redis key.
func (s *server) key(name string) string { return s.prefix + name }

// channel returns the channel on which a lock's release is published.
func (s *server) channel(name string) string {
	if s.layout == redisstore.HashLayout {
		return "redisson_lock__channel:{" + s.key(name) + "}"
	}
	return s.prefix + "{" + s.key(name) + "}:hf:free"
}

// subscribers returns the number of connections subscribed to a lock's channel.
func (s *server) subscribers(name string) int {
	n, _ := s.Do("PUBSUB", "NUMSUB", s.channel(name)).([]any)[1].(int64)
	return int(n)
}

// isPermanent reports whether key is the token mark or the life's record, which all names share.
func (s *server) isPermanent(key string) bool {
	return key == s.key("{hf:mark}") || key == s.key("{hf:epoch}:life")
}

// locks returns the keys under the prefix, except token counters, permanent keys and the
// client registry.
func (s *server) locks() (keys []string) {
	for _, key := range s.Do("KEYS", s.prefix+"*").([]any) {
		key := key.(string)
		if !strings.HasSuffix(key, ":hf:token") && !s.isPermanent(key) && !strings.Contains(key, "{hf:clients}") {
			keys = append(keys, key)
		}
	}
	return keys
}

// keys returns all keys on the server, sorted.
func (s *server) keys() (keys []string) {
	for _, key := range s.Do("KEYS", "*").([]any) {
		keys = append(keys, key.(string))
	}
	slices.Sort(keys)
	return keys
}

// pttl returns a key's TTL in milliseconds: -1 if it has none, -2 if the key does
// not exist.
func (s *server) pttl(key string) int64 { return s.Do("PTTL", key).(int64) }

// wantKeyUnchanged fails the test if f changes the key's value, extends its TTL, or
// adds or removes a TTL.
func (e *env) wantKeyUnchanged(key string, f func()) {
	e.Helper()
	before, left := e.redis.Do("DUMP", key), e.redis.pttl(key)
	f()
	if after := e.redis.Do("DUMP", key); after != before {
		e.Errorf("%q has changed", key)
	}
	if now := e.redis.pttl(key); now > left || (now < 0) != (left < 0) {
		e.Errorf("TTL of %q changed from %d ms to %d ms", key, left, now)
	}
}

// words splits a command line.
func words(line string) []string { return strings.Fields(line) }
