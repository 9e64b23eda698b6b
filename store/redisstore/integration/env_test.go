package integration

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
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// waitTimeout bounds the calls that wait for a lock. It is no longer than a waiter's
// shortest idle poll, so a missed notification fails the call.
const waitTimeout = 30 * time.Second

// A testEnv is a test's server, key prefix and layout.
type testEnv struct {
	*testing.T
	*redistest.Server
	layout    redisstore.Layout
	prefix    string
	clustered bool // clients connect in cluster mode
}

func newEnv(t *testing.T, server *redistest.Server, layout redisstore.Layout) *testEnv {
	return &testEnv{t, server, layout, rand.Text() + ":", false}
}

// withT returns a copy of e for a subtest.
func (e *testEnv) withT(t *testing.T) *testEnv {
	sub := *e
	sub.T = t
	return &sub
}

// onNewServer runs f for each layout, each on a new server.
func onNewServer(t *testing.T, spec redistest.Spec, f func(*testEnv)) {
	forEachLayout(t, func(t *testing.T) *redistest.Server { return redistest.Start(t, spec) }, f)
}

// onSharedServer runs f for each layout on the shared server.
func onSharedServer(t *testing.T, f func(*testEnv)) {
	forEachLayout(t, func(t *testing.T) *redistest.Server { return redistest.Shared(t) }, f)
}

// onServerAndCluster runs f for each layout on the shared server and on the shared
// cluster. In the cluster, a hash tag in the prefix keeps all keys on one node.
func onServerAndCluster(t *testing.T, f func(*testEnv)) {
	onSharedServer(t, f)
	t.Run("cluster", func(t *testing.T) {
		c := redistest.SharedCluster(t)
		forEachLayout(t, func(t *testing.T) *redistest.Server { return c.Nodes[0] }, func(e *testEnv) {
			e.clustered, e.prefix = true, "{"+e.prefix+"}:"
			e.Server = c.Master(e.prefix)
			f(e)
		})
	})
}

func forEachLayout(t *testing.T, server func(*testing.T) *redistest.Server, f func(*testEnv)) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			t.Parallel()
			f(newEnv(t, server(t), layout))
		})
	}
}

// url returns the store URL for addr, with the environment's layout and prefix.
func (e *testEnv) url(addr string, params ...string) string {
	params = append(params, "layout="+string(e.layout), "prefix="+e.prefix)
	scheme := "redis"
	if e.clustered {
		scheme = "redis+cluster"
	}
	return withoutPause(scheme + "://" + addr + "?" + strings.Join(params, "&"))
}

// withoutPause saves a test the pause of a new server. The tests in package losses keep it.
func withoutPause(url string) string {
	switch {
	case strings.HasPrefix(url, "redlock"), strings.Contains(url, "restart_pause="):
		return url
	case strings.Contains(url, "?"):
		return strings.TrimSuffix(url, "&") + "&restart_pause=off"
	}
	return url + "?restart_pause=off"
}

// open returns a client that is closed when the test ends.
func (e *testEnv) open(params ...string) *holdfast.Client { return e.openAt(e.Addr(), params...) }

// openAt is like open, but connects through addr.
func (e *testEnv) openAt(addr string, params ...string) *holdfast.Client {
	e.Helper()
	c := mustOpen(e, e.url(addr, params...), nil)
	e.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx) // some tests leave the server unreachable
	})
	return c
}

// longTimeout keeps a busy machine from causing timeouts in tests that check errors.
var longTimeout = &holdfast.Options{Timeout: waitTimeout}

// mustOpen opens a client, which the caller must close. The request timeout is
// waitTimeout unless url or o sets one.
func mustOpen(t testing.TB, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	opts := *cmp.Or(o, &holdfast.Options{})
	if opts.Timeout == 0 && !strings.Contains(url, "?timeout=") && !strings.Contains(url, "&timeout=") {
		opts.Timeout = waitTimeout
	}
	c, err := redisstore.Open(t.Context(), withoutPause(url), &opts)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// newStore returns a store without a client, for calls to the driver interface.
func (e *testEnv) newStore() *redisstore.Store {
	e.Helper()
	rdb, o, err := testhook.Connect(e.url(e.Addr(), "timeout=20s"))
	if err != nil {
		e.Fatal(err)
	}
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = errors.Join(store.Close(context.Background()), rdb.Close()) })
	return store
}

// lock acquires a lock, waiting up to waitTimeout.
func (e *testEnv) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	e.Helper()
	ctx, cancel := context.WithTimeout(e.Context(), waitTimeout)
	defer cancel()
	l, err := c.Mutex(name, o).Lock(ctx)
	if err != nil {
		e.Fatal(err)
	}
	return l
}

// tryLock acquires a lock that must be free.
func (e *testEnv) tryLock(c *holdfast.Client, name string) *holdfast.Lease {
	e.Helper()
	l, err := c.Mutex(name, nil).TryLock(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	return l
}

func (e *testEnv) unlock(l *holdfast.Lease) {
	e.Helper()
	if err := storetest.Unlock(l); err != nil {
		e.Error(err)
	}
}

// key returns the key of a lock.
func (e *testEnv) key(name string) string { return e.prefix + name }

// counterKey returns the key of a lock's token counter.
func (e *testEnv) counterKey(name string) string { return e.slotPrefix(name) + ":hf:token" }

// hasHashTag reports whether the prefix puts all keys in one cluster slot.
func (e *testEnv) hasHashTag() bool { return strings.HasPrefix(e.prefix, "{") }

// slotPrefix returns the prefix of the keys and channels that share a lock's slot.
func (e *testEnv) slotPrefix(name string) string {
	if e.hasHashTag() {
		return e.key(name)
	}
	return e.prefix + "{" + e.key(name) + "}"
}

// channel returns the channel on which a lock's release is published by default.
func (e *testEnv) channel(name string) string {
	switch {
	case e.layout == redisstore.StringLayout:
		return e.nativeChannel(name)
	case e.hasHashTag():
		return "redisson_lock__channel:" + e.key(name)
	}
	return "redisson_lock__channel:{" + e.key(name) + "}"
}

// nativeChannel returns a lock's release channel in the string layout or with
// peers=none.
func (e *testEnv) nativeChannel(name string) string { return e.slotPrefix(name) + ":hf:free" }

// clientChannel returns the channel that notifies a lock's holder of revocations. The
// holder's registry record has the same name.
func (e *testEnv) clientChannel(name string) string {
	id, _, _ := strings.Cut(e.owner(name), ":")
	return e.prefix + "{hf:clients}:" + id
}

// owner returns the owner ID stored at a lock's key, or "" if there is none.
func (e *testEnv) owner(name string) string {
	e.Helper()
	if e.layout == redisstore.StringLayout {
		owner, _ := e.Do("GET", e.key(name)).(string)
		return owner
	}
	if fields := e.Do("HKEYS", e.key(name)).([]any); len(fields) == 1 {
		return fields[0].(string)
	}
	return ""
}

// putLock writes a lock as another library would. A zero ttl means no expiry.
func (e *testEnv) putLock(name, owner string, ttl time.Duration) {
	e.Helper()
	if e.layout == redisstore.HashLayout {
		e.Do("HSET", e.key(name), owner, "2")
	} else {
		e.Do("SET", e.key(name), owner)
	}
	if ttl > 0 {
		e.Do("PEXPIRE", e.key(name), ttl.Milliseconds())
	}
}

// pttl returns a key's remaining TTL in milliseconds. It returns -1 for a key without a
// TTL and -2 for a missing key.
func (e *testEnv) pttl(key string) int64 {
	e.Helper()
	return e.Do("PTTL", key).(int64)
}

// waitSubscribed waits until a channel has one subscriber.
func (e *testEnv) waitSubscribed(channel string) {
	e.Helper()
	testutil.Eventually(e, "a client subscribes to "+channel, func() bool {
		if e.clustered && redistest.AtLeast(7) && e.Do("PUBSUB", "SHARDNUMSUB", channel).([]any)[1] == int64(1) {
			return true
		}
		return e.Do("PUBSUB", "NUMSUB", channel).([]any)[1] == int64(1)
	})
}

// waitLeaseEnd waits until a lease ends and checks the cause.
func (e *testEnv) waitLeaseEnd(l *holdfast.Lease, reason error) {
	e.Helper()
	testutil.Receive(e, "the end of the lease", l.Context().Done())
	if cause := context.Cause(l.Context()); !errors.Is(cause, reason) {
		e.Errorf("the lease ended with %v, want %v", cause, reason)
	}
}

func (e *testEnv) holder(c *holdfast.Client, name string) holdfast.Holder {
	e.Helper()
	h, err := c.Holder(e.Context(), name)
	if err != nil {
		e.Fatal(err)
	}
	return h
}

// inspect returns the only hold on name.
func (e *testEnv) inspect(store *redisstore.Store, name string) driver.Holding {
	e.Helper()
	hs, err := store.Inspect(e.Context(), name)
	if err != nil || len(hs) != 1 {
		e.Fatalf("Inspect = %v, %v; want one hold", hs, err)
	}
	return hs[0]
}

// lockAndSubscribe acquires a lock and waits until its client has subscribed to
// revocations. The lease is long and never renewed, so only a notification can end it
// during the test.
func (e *testEnv) lockAndSubscribe(c *holdfast.Client, name string) *holdfast.Lease {
	e.Helper()
	l := e.lock(c, name, &holdfast.MutexOptions{TTL: longTTL.TTL, NoRenew: true})
	e.waitSubscribed(e.clientChannel(name))
	return l
}

// revoke revokes a hold that inspect returned.
func (e *testEnv) revoke(store *redisstore.Store, h driver.Holding, now bool) {
	e.Helper()
	if err := store.Break(e.Context(), h.Name, h.Owner, h.Token, now); err != nil {
		e.Errorf("Break: %v", err)
	}
}

// longTTL outlasts every test, which rules out expiry as the cause of a result.
var longTTL = &holdfast.MutexOptions{TTL: 10 * time.Minute}

func (e *testEnv) noError(_ any, err error) {
	e.Helper()
	if err != nil {
		e.Errorf("%v", err)
	}
}

// Owner IDs in the formats of Holdfast and Redisson.
const (
	holdfastOwner = "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:5577006791947779410"
	redissonOwner = "285475da-9152-4c83-822a-67ee2f116a79:52"
)

// checkUnchanged checks that f changes neither the value nor the expiry of a lock's key.
func (e *testEnv) checkUnchanged(name string, f func()) {
	e.Helper()
	key := e.key(name)
	before, left := e.Do("DEBUG", "DIGEST-VALUE", key).([]any)[0], e.pttl(key)
	f()
	if after := e.Do("DEBUG", "DIGEST-VALUE", key).([]any)[0]; after != before {
		e.Errorf("%s has changed: its digest is %v, was %v", key, after, before)
	}
	now := e.pttl(key)
	if left < 0 && now != left || left >= 0 && (now > left || now < left-waitTimeout.Milliseconds()) {
		e.Errorf("the TTL of %s is %d ms, was %d", key, now, left)
	}
}

// nextToken acquires and releases a lock, and returns its token.
func (e *testEnv) nextToken(c *holdfast.Client, name string) int64 {
	e.Helper()
	l := e.lock(c, name, nil)
	e.unlock(l)
	return l.Token()
}

func (e *testEnv) checkIncreasing(tokens ...int64) {
	e.Helper()
	for i := range tokens[1:] {
		if tokens[i+1] <= tokens[i] {
			e.Errorf("tokens = %d, want strictly increasing", tokens)
		}
	}
}

var adjustableClock = redistest.Spec{Clock: true}
