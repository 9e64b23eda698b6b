package integration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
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

// subscribeCommand matches SUBSCRIBE and its reply, but not the word in the text of a script.
const subscribeCommand = "\nsubscribe\r"

// A faultConfig configures the server and the client under test.
type faultConfig struct {
	layout     redisstore.Layout // defaults to HashLayout
	userClient *redis.Options    // a user-supplied client for New; nil means Open
	spec       redistest.Spec
	tls        bool          // between the client under test and the link
	timeout    time.Duration // request timeout; defaults to waitTimeout

	// registry enables background updates of the client registry. Without them, the link
	// sees only the requests that the test causes.
	registry bool
	// adaptive lets the number of requests in flight follow the round-trip time.
	adaptive bool

	observer func(context.Context, holdfast.Event)
}

func (cfg faultConfig) options() holdfast.Options {
	return holdfast.Options{Timeout: cmp.Or(cfg.timeout, waitTimeout), Observer: cfg.observer}
}

// A faultEnv has a client under test that connects through a fault-injecting proxy, the
// link.
type faultEnv struct {
	*testEnv
	link    *redistest.Link
	linkURL string
	rdb     *redis.Client     // the user-supplied client, or nil
	store   *redisstore.Store // the store of the client under test
	client  *holdfast.Client  // the client under test
	other   *holdfast.Client  // connects directly to the server

	// Script hashes identify requests on the link. Those for a single acquire or release
	// start with the number of arguments, because both use the batch script.
	batchSHA, acquireSHA, renewSHA, releaseSHA string
}

// newFaultEnv starts a server and loads the scripts, so that each operation is one
// request. On return, a client from Open has completed its handshake, and a
// user-supplied client has not.
func newFaultEnv(t *testing.T, cfg faultConfig) *faultEnv {
	t.Helper()
	if cfg.layout == "" {
		cfg.layout = redisstore.HashLayout
	}
	e := &faultEnv{testEnv: newEnv(t, redistest.Start(t, cfg.spec), cfg.layout)}
	e.link = redistest.NewLink(t, e.Addr())
	e.batchSHA, e.renewSHA = testhook.ScriptSHAs(cfg.layout, e.Do("INFO", "replication").(string))
	const call = "*%d\r\n$7\r\nevalsha\r\n$40\r\n%s"
	e.acquireSHA, e.releaseSHA = fmt.Sprintf(call, 19, e.batchSHA), fmt.Sprintf(call, 17, e.batchSHA)
	e.other = e.open()
	e.must(e.other.Do(t.Context(), "warm up", func(ctx context.Context, l *holdfast.Lease) error {
		return l.Extend(ctx, time.Hour)
	}))
	e.linkURL = e.url(e.link.Addr())
	var certs servertest.Certificates
	if cfg.tls {
		certs = servertest.NewCertificates(t, t.TempDir())
		e.link.ServeTLS(certs)
		e.linkURL = strings.Replace(e.linkURL, "redis", "rediss", 1) + "&tls_ca=" + url.QueryEscape(certs.CAFile())
	}
	if cfg.userClient == nil {
		o := cfg.options()
		o.NoPing = o.Timeout < waitTimeout // A short timeout is for the fault, not for connecting.
		if e.client, e.store = openStore(t, e.linkURL, o); o.NoPing {
			e.waitConnected()
		}
	} else {
		o := *cfg.userClient
		o.Addr = e.link.Addr()
		var err error
		if cfg.tls {
			o.TLSConfig, err = certs.TLSConfig()
			e.must(err)
		}
		e.rdb = redis.NewClient(&o)
		t.Cleanup(func() { _ = e.rdb.Close() })
		opts := &redisstore.Options{Layout: cfg.layout, Prefix: e.prefix, NoRestartPause: true, Client: cfg.options()}
		e.store, err = redisstore.NewStore(e.rdb, opts)
		e.must(err)
		e.client, err = holdfast.New(e.store, &opts.Client)
		e.must(err)
	}
	t.Cleanup(func() { _ = e.client.Close(canceledContext()) })
	if !cfg.adaptive {
		testhook.FixLanes(e.store)
	}
	if !cfg.registry {
		testhook.PauseRegistry(e.store)
	}
	e.link.ClearHistory()
	return e
}

func (e *faultEnv) must(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

// acquire acquires a lock with the client under test.
func (e *faultEnv) acquire(name string, ttl time.Duration) *holdfast.Lease {
	e.Helper()
	return e.lock(e.client, name, &holdfast.MutexOptions{TTL: ttl})
}

// requestPattern returns the RESP text that follows EVALSHA in a request that runs the
// script sha on a lock.
func (e *faultEnv) requestPattern(sha, name string) string {
	keys := "4"
	if sha == e.renewSHA {
		keys = "2"
	}
	return fmt.Sprintf("%s\r\n$1\r\n%s\r\n$%d\r\n%s\r\n", sha, keys, len(e.key(name)), e.key(name))
}

// isHeld reports whether the lock's key exists.
func (e *faultEnv) isHeld(name string) bool {
	e.Helper()
	return e.Do("EXISTS", e.key(name)) == int64(1)
}

// closeClient closes the client under test, which first completes its background
// releases.
func (e *faultEnv) closeClient() {
	e.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	e.must(e.client.Close(ctx))
}

// checkNoLeftovers closes the remaining clients and checks that the server has no lock,
// key without a TTL, subscription or connection. Call closeClient first.
func (e *faultEnv) checkNoLeftovers() {
	e.Helper()
	e.must(e.other.Close(context.Background()))
	if e.rdb != nil {
		// go-redis reports that a TLS connection was reset earlier.
		if err := e.rdb.Close(); e.rdb.Options().TLSConfig == nil {
			e.must(err)
		}
	}
	testutil.Eventually(e, "all connections are closed", func() bool { return e.Clients() == 0 })
	if channels := e.Do("PUBSUB", "CHANNELS").([]any); len(channels) > 0 {
		e.Errorf("channels still have subscribers: %v", channels)
	}
	for _, key := range e.Do("KEYS", "*").([]any) {
		key := key.(string)
		if key == e.prefix+"{hf:mark}" || key == e.prefix+"{hf:epoch}:life" {
			continue
		}
		if !strings.HasSuffix(key, ":hf:token") && !strings.Contains(key, "{hf:clients}") || e.pttl(key) == -1 {
			e.Errorf("leftover key %q with PTTL %d", key, e.pttl(key))
		}
	}
}

// clientConfigs has a client from Open and a user-supplied go-redis client with default
// options. The latter ignores context deadlines while reading and retries failed
// requests. The soak has both with TLS too.
func clientConfigs() map[string]faultConfig {
	configs := map[string]faultConfig{"Open": {}, "New": {userClient: &redis.Options{}}}
	if testutil.Soak {
		configs["Open with TLS"] = faultConfig{tls: true}
		configs["New with TLS"] = faultConfig{tls: true, userClient: &redis.Options{}}
	}
	return configs
}

// faultTTL limits an acquire to five seconds. It is for one whose reply never arrives, because
// Close waits for the deadline of such a request.
var faultTTL = &holdfast.MutexOptions{TTL: 15 * time.Second}

// forEachClient runs test for each of clientConfigs.
func forEachClient(t *testing.T, test func(*testing.T, faultConfig)) {
	tests := map[string]func(*testing.T){}
	for name, cfg := range clientConfigs() {
		tests[name] = func(t *testing.T) { test(t, cfg) }
	}
	concurrently(t, tests)
}

// acquireCalls are the methods that acquire a lock. The tests expect them to fail.
var acquireCalls = map[string]func(context.Context, *holdfast.Mutex) error{
	"Lock":    func(ctx context.Context, m *holdfast.Mutex) error { _, err := m.Lock(ctx); return err },
	"TryLock": func(ctx context.Context, m *holdfast.Mutex) error { _, err := m.TryLock(ctx); return err },
	"Do": func(ctx context.Context, m *holdfast.Mutex) error {
		return m.Do(ctx, func(context.Context, *holdfast.Lease) error { return errors.New("the function ran") })
	},
}

// A delayMode is a way for the link to delay an operation. A delayed request still
// executes once the link forwards it.
type delayMode struct {
	start func(l *redistest.Link, words ...string)
	wait  func(l *redistest.Link, tb testing.TB, match string)
	brief bool // forward as soon as the callers return, not after the client has closed
}

var delayModes = map[string]delayMode{
	"reply":         {(*redistest.Link).HoldReplies, (*redistest.Link).WaitReply, true},
	"reply, long":   {(*redistest.Link).HoldReplies, (*redistest.Link).WaitReply, false},
	"request":       {(*redistest.Link).HoldRequests, (*redistest.Link).WaitRequest, true},
	"request, long": {(*redistest.Link).HoldRequests, (*redistest.Link).WaitRequest, false},
}

// forEachDelay runs test for each combination of clientConfigs and delayModes.
func forEachDelay(t *testing.T, test func(*testing.T, faultConfig, delayMode)) {
	tests := map[string]func(*testing.T){}
	for name, cfg := range clientConfigs() {
		for mode, delay := range delayModes {
			tests[name+"/"+mode] = func(t *testing.T) { test(t, cfg, delay) }
		}
	}
	concurrently(t, tests)
}

// forEachFaultEnv runs f with a new faultEnv for each layout.
func forEachFaultEnv(t *testing.T, f func(*faultEnv)) {
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			t.Parallel()
			f(newFaultEnv(t, faultConfig{layout: layout}))
		})
	}
}

// replyFields returns the fields of the only result in a reply of the batch or renew script.
func replyFields(reply any) []any {
	result := reply
	if results, ok := reply.([]any); ok {
		result = results[1]
	}
	if fields, ok := result.([]any); ok {
		return fields
	}
	return []any{result}
}

// isGrant reports whether an acquire has created a hold.
func isGrant(reply any) bool {
	_, ok := replyFields(reply)[0].(int64)
	return ok
}

// firstRequest returns the first recorded request that runs the script sha on a lock.
func (e *faultEnv) firstRequest(sha, name string) string {
	e.Helper()
	requests := e.link.Requests(e.requestPattern(sha, name))
	if len(requests) == 0 {
		e.Fatalf("no request for %s", name)
	}
	return requests[0]
}

// waitConnected waits for the handshake of a client with a short timeout.
func (e *faultEnv) waitConnected() {
	e.Helper()
	testutil.Eventually(e, "the client has connected", func() bool { return e.client.Ping(e.Context()) == nil })
}

// warmUp completes the handshake and the first registry write.
func (e *faultEnv) warmUp() {
	e.must(e.client.Do(e.Context(), "handshake", noop))
}

// enableInlineRequests runs enough fast requests that the client under test makes later
// ones on the caller's goroutine.
func (e *faultEnv) enableInlineRequests() {
	e.Helper()
	for range 20 {
		e.unlock(e.acquire("inline", time.Minute))
	}
}
