package redisstore_test

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// limit bounds the calls that wait for a lock. It is no longer than a waiter's
// shortest idle poll, so a missed notification fails the call.
const limit = 30 * time.Second

// A site is a server, and a namespace on it, as one layout sees them.
type site struct {
	*testing.T
	*redistest.Server
	layout  redisstore.Layout
	prefix  string
	cluster bool // the server is a node that has the namespace
}

func newSite(t *testing.T, server *redistest.Server, layout redisstore.Layout) *site {
	return &site{t, server, layout, rand.Text() + ":", false}
}

// with returns the site for a subtest.
func (s *site) with(t *testing.T) *site {
	mine := *s
	mine.T = t
	return &mine
}

// onEachLayout runs f on a server of its own for each layout.
func onEachLayout(t *testing.T, spec redistest.Spec, f func(*site)) {
	eachLayout(t, func(t *testing.T) *redistest.Server { return redistest.Start(t, spec) }, f)
}

// sharing runs f on the shared server for each layout.
func sharing(t *testing.T, f func(*site)) {
	eachLayout(t, func(t *testing.T) *redistest.Server { return redistest.Shared(t) }, f)
}

// everywhere runs f on the shared server, and on the shared cluster, for each
// layout.
func everywhere(t *testing.T, f func(*site)) {
	sharing(t, f)
	t.Run("cluster", func(t *testing.T) {
		c := redistest.SharedCluster(t)
		eachLayout(t, func(t *testing.T) *redistest.Server { return c.Nodes[0] }, func(s *site) {
			s.cluster, s.prefix = true, "{"+s.prefix+"}:"
			s.Server = c.Master(s.prefix)
			f(s)
		})
	})
}

func eachLayout(t *testing.T, server func(*testing.T) *redistest.Server, f func(*site)) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			t.Parallel()
			f(newSite(t, server(t), layout))
		})
	}
}

// url is how clients of the site reach the server at addr.
func (s *site) url(addr string, params ...string) string {
	params = append(params, "layout="+string(s.layout), "prefix="+s.prefix)
	scheme := "redis"
	if s.cluster {
		scheme = "redis+cluster"
	}
	return scheme + "://" + addr + "?" + strings.Join(params, "&")
}

// open returns a client.
func (s *site) open(params ...string) *holdfast.Client { return s.openAt(s.Addr(), params...) }

// openAt returns a client that reaches the server through addr.
func (s *site) openAt(addr string, params ...string) *holdfast.Client {
	s.Helper()
	c := reach(s, s.url(addr, params...), nil)
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx) // some tests cut it off
	})
	return c
}

// unhurried is for clients whose errors are looked at: a busy machine shall add none.
var unhurried = &holdfast.Options{Timeout: limit}

// reach opens a client. Its request timeout is limit unless url or o sets one.
func reach(t testing.TB, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	opts := *cmp.Or(o, &holdfast.Options{})
	if opts.Timeout == 0 && !strings.Contains(url, "?timeout=") && !strings.Contains(url, "&timeout=") {
		opts.Timeout = limit
	}
	c, err := redisstore.Open(t.Context(), url, &opts)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// store returns the store alone, as an operator's tool has it.
func (s *site) store() *redisstore.Store {
	s.Helper()
	rdb, o, err := redisstore.Connect(s.url(s.Addr(), "timeout=20s"))
	if err != nil {
		s.Fatal(err)
	}
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = errors.Join(store.Close(context.Background()), rdb.Close()) })
	return store
}

// lock takes a lock that is free, or becomes so.
func (s *site) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), limit)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	if err != nil {
		s.Fatal(err)
	}
	return l
}

// tryLock takes a lock that is free.
func (s *site) tryLock(c *holdfast.Client, name string) *holdfast.Lease {
	s.Helper()
	l, err := c.Mutex(name, nil).TryLock(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	return l
}

func (s *site) unlock(l *holdfast.Lease) {
	s.Helper()
	if err := l.Unlock(); err != nil {
		s.Error(err)
	}
}

// key is where a lock is kept.
func (s *site) key(name string) string { return s.prefix + name }

// counter is where its tokens are counted.
func (s *site) counter(name string) string { return s.beside(name) + ":hf:token" }

// tagged reports whether the whole namespace is in one slot of a cluster.
func (s *site) tagged() bool { return strings.HasPrefix(s.prefix, "{") }

func (s *site) beside(name string) string {
	if s.tagged() {
		return s.key(name)
	}
	return s.prefix + "{" + s.key(name) + "}"
}

// channel is where its release is told.
func (s *site) channel(name string) string {
	switch {
	case s.layout == redisstore.StringLayout:
		return s.free(name)
	case s.tagged():
		return "redisson_lock__channel:" + s.key(name)
	}
	return "redisson_lock__channel:{" + s.key(name) + "}"
}

// free is channel where all clients are Holdfast's.
func (s *site) free(name string) string { return s.beside(name) + ":hf:free" }

// clientChannel is where the client that owns a lock is told of its loss.
func (s *site) clientChannel(name string) string {
	id, _, _ := strings.Cut(s.owner(name), ":")
	return s.prefix + "{hf:clients}:" + id
}

// owner is what stands at a lock's key: an owner id, if somebody works.
func (s *site) owner(name string) string {
	s.Helper()
	if s.layout == redisstore.StringLayout {
		owner, _ := s.Do("GET", s.key(name)).(string)
		return owner
	}
	if fields := s.Do("HKEYS", s.key(name)).([]any); len(fields) == 1 {
		return fields[0].(string)
	}
	return ""
}

// put writes a lock as a stranger does. Without a TTL it never ends.
func (s *site) put(name, owner string, ttl time.Duration) {
	s.Helper()
	if s.layout == redisstore.HashLayout {
		s.Do("HSET", s.key(name), owner, "2")
	} else {
		s.Do("SET", s.key(name), owner)
	}
	if ttl > 0 {
		s.Do("PEXPIRE", s.key(name), ttl.Milliseconds())
	}
}

// pttl is what is left of a key's life in ms; −1: for ever, −2: nothing is there.
func (s *site) pttl(key string) int64 {
	s.Helper()
	return s.Do("PTTL", key).(int64)
}

// subscribed waits until somebody listens to a channel.
func (s *site) subscribed(channel string) {
	s.Helper()
	testutil.Eventually(s, "subscribed to "+channel, func() bool {
		if s.cluster && s.Do("PUBSUB", "SHARDNUMSUB", channel).([]any)[1] == int64(1) {
			return true
		}
		return s.Do("PUBSUB", "NUMSUB", channel).([]any)[1] == int64(1)
	})
}

// ends waits until a lease ends, and checks the reason.
func (s *site) ends(l *holdfast.Lease, reason error) {
	s.Helper()
	testutil.Receive(s, "the end of the lease", l.Context().Done())
	if cause := context.Cause(l.Context()); !errors.Is(cause, reason) {
		s.Errorf("the lease ended with %v, want %v", cause, reason)
	}
}

// holder returns who holds name.
func (s *site) holder(c *holdfast.Client, name string) holdfast.Holder {
	s.Helper()
	h, err := c.Holder(s.Context(), name)
	if err != nil {
		s.Fatal(err)
	}
	return h
}

// holding is what an operator's tool sees of name.
func (s *site) holding(store *redisstore.Store, name string) driver.Holding {
	s.Helper()
	hs, err := store.Inspect(s.Context(), name)
	if err != nil || len(hs) != 1 {
		s.Fatalf("%v: %v", hs, err)
	}
	return hs[0]
}

func words(text string) []string { return strings.Fields(text) }

// list is a command as Do takes it. Where it says KEY it means that key.
func list(command string, key ...any) (args []any) {
	for _, word := range words(command) {
		if word == "KEY" {
			args = append(args, key...)
		} else {
			args = append(args, word)
		}
	}
	return args
}

// openURL opens a client for one test.
func openURL(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	c := reach(t, url, nil)
	t.Cleanup(func() { _ = c.Close(ended()) })
	return c
}

// openStore is openURL that also returns the client's store.
func openStore(t *testing.T, url string, o holdfast.Options) (*holdfast.Client, *redisstore.Store) {
	t.Helper()
	c, store, err := redisstore.OpenStore(t.Context(), url, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(ended()) })
	return c, store
}
