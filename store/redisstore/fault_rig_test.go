package redisstore_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A setup says how the client under test comes about.
type setup struct {
	layout  redisstore.Layout // defaults to HashLayout
	brought *redis.Options    // of a client that the user brings; nil: Open makes its own
	spec    redistest.Spec
	timeout time.Duration // of a request; defaults to limit

	// presence lets the client list its holds in the background. Without it, the link
	// sees only the requests that the test causes.
	presence bool

	observer func(context.Context, holdfast.Event)
}

func (s setup) options() holdfast.Options {
	return holdfast.Options{Timeout: cmp.Or(s.timeout, limit), Observer: s.observer}
}

// A rig is a client under test, whose only way to its server is a link, and another
// client that goes straight there.
type rig struct {
	*site
	link  *redistest.Link
	rdb   *redis.Client     // brought along, or nil
	keeps *redisstore.Store // of the client under test
	c     *holdfast.Client
	other *holdfast.Client

	acquire, renew, release string // what the steps are called on the wire
}

// newRig starts a server that knows the scripts, so that each step is one request.
// A client that Open makes has had its first contact then; one that is brought has
// not.
func newRig(t *testing.T, s setup) *rig {
	t.Helper()
	if s.layout == "" {
		s.layout = redisstore.HashLayout
	}
	x := &rig{site: newSite(t, redistest.Start(t, s.spec), s.layout)}
	x.link = redistest.NewLink(t, x.Addr())
	x.acquire, x.renew, x.release = redisstore.Scripts(s.layout)
	x.other = x.open()
	x.must(x.other.Do(t.Context(), "prime", func(ctx context.Context, l *holdfast.Lease) error {
		return l.Extend(ctx, time.Hour)
	}))
	if s.brought == nil {
		x.c, x.keeps = openStore(t, x.url(x.link.Addr()), s.options())
	} else {
		o := *s.brought
		o.Addr = x.link.Addr()
		x.rdb = redis.NewClient(&o)
		t.Cleanup(func() { _ = x.rdb.Close() })
		var err error
		all := &redisstore.Options{Layout: s.layout, Prefix: x.prefix, Client: s.options()}
		x.keeps, err = redisstore.NewStore(x.rdb, all)
		x.must(err)
		x.c, err = holdfast.New(x.keeps, &all.Client)
		x.must(err)
	}
	t.Cleanup(func() { _ = x.c.Close(ended()) })
	if !s.presence {
		redisstore.PausePresence(x.keeps)
	}
	x.link.Record()
	return x
}

// ended is a context of which nothing is left.
func ended() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

func (x *rig) must(err error) {
	x.Helper()
	if err != nil {
		x.Fatal(err)
	}
}

// take takes a lock through the link.
func (x *rig) take(name string, ttl time.Duration) *holdfast.Lease {
	x.Helper()
	return x.lock(x.c, name, &holdfast.MutexOptions{TTL: ttl})
}

// wire is how a request for one step of one lock begins, after its command.
func (x *rig) wire(step, name string) string {
	keys := "2"
	if step == x.renew {
		keys = "1"
	}
	return fmt.Sprintf("%s\r\n$1\r\n%s\r\n$%d\r\n%s\r\n", step, keys, len(x.key(name)), x.key(name))
}

// begin runs f beside the test.
func begin(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}

// held reports whether anybody has the name, in the server's eyes.
func (x *rig) held(name string) bool {
	x.Helper()
	return x.Do("EXISTS", x.key(name)) == int64(1)
}

// close closes the client under test, which gives back first what nobody wants.
func (x *rig) close() {
	x.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	x.must(x.c.Close(ctx))
}

// nothing wants the clients, of which that under test has been closed, to have
// left nothing in the server: no key of a lock, none without an end, no
// subscription, no connection.
func (x *rig) nothing() {
	x.Helper()
	x.must(x.other.Close(context.Background()))
	if x.rdb != nil {
		x.must(x.rdb.Close())
	}
	testutil.Eventually(x, "without connections", func() bool { return x.Clients() == 0 })
	if channels := x.Do("PUBSUB", "CHANNELS").([]any); len(channels) > 0 {
		x.Errorf("channels are subscribed: %v", channels)
	}
	for _, key := range x.Do("KEYS", "*").([]any) {
		key := key.(string)
		if !strings.HasSuffix(key, ":hf:token") && !strings.Contains(key, "{hf:clients}") || x.pttl(key) < 0 {
			x.Errorf("key %q is left, for %d ms", key, x.pttl(key))
		}
	}
}

// parallelOrLeakCheck runs the test in parallel in the gate. In the soak the test runs
// alone, and every goroutine that it starts must end with it.
func parallelOrLeakCheck(t *testing.T) {
	if !testutil.Soak {
		t.Parallel()
		return
	}
	current := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, current, goleak.IgnoreAnyFunction(redistest.Attendant)) })
}

// clients are one that Open makes, and one that a user brings without any option: it
// ignores deadlines while it reads, and sends again what failed. They have more time
// than a busy machine needs.
var clients = map[string]setup{
	"Open": {timeout: 5 * time.Second},
	"New":  {timeout: 5 * time.Second, brought: &redis.Options{}},
}

// onEachClient runs a test for both.
func onEachClient(t *testing.T, test func(*testing.T, setup)) {
	tests := map[string]func(*testing.T){}
	for name, s := range clients {
		tests[name] = func(t *testing.T) { test(t, s) }
	}
	concurrently(t, tests)
}
