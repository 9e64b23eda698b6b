package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A wrappedClient hides the type of a client, as a program's own wrapper does.
type wrappedClient struct{ redis.UniversalClient }

// over returns a lock client that uses rdb. Both are closed when the test ends.
func (e *testEnv) over(rdb redis.UniversalClient) *holdfast.Client {
	e.Helper()
	c, err := redisstore.New(rdb, &redisstore.Options{Layout: e.layout, Prefix: e.prefix, NoRestartPause: true, Client: *longTimeout})
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = errors.Join(c.Close(canceledContext()), rdb.Close()) })
	return c
}

// A wrapped client locks, lists and diagnoses, shares tokens with a client that was opened
// by URL, and hands locks to it and back.
func TestWrappedClients(t *testing.T) {
	t.Parallel()
	wrappers := map[string]func(redis.UniversalClient) (redis.UniversalClient, error){
		"struct":       func(c redis.UniversalClient) (redis.UniversalClient, error) { return wrappedClient{c}, nil },
		"AutoPipeline": func(c redis.UniversalClient) (redis.UniversalClient, error) { return c.AutoPipeline() },
	}
	setups := map[string]func(*testing.T) (redis.UniversalClient, string){
		"single": func(t *testing.T) (redis.UniversalClient, string) {
			s := redistest.Shared(t)
			return redis.NewClient(&redis.Options{Addr: s.Addr(), ReadTimeout: waitTimeout}), s.URL()
		},
		"cluster": func(t *testing.T) (redis.UniversalClient, string) {
			addrs := redistest.SharedCluster(t).Addrs()
			return redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, ReadTimeout: waitTimeout}), "redis+cluster://" + addrs[0]
		},
		"sentinel": func(t *testing.T) (redis.UniversalClient, string) {
			g := redistest.SharedGroup(t)
			return redis.NewFailoverClusterClient(failoverOptions(g)), g.URL()
		},
	}
	for kind, wrap := range wrappers {
		for name, setup := range setups {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				rdb, url := setup(t)
				t.Cleanup(func() { _ = rdb.Close() })
				e := newEnv(t, nil, redisstore.HashLayout)
				wrapped, err := wrap(rdb)
				e.noError(nil, err)
				e.checkWrappedClient(wrapped, url+"?prefix="+e.prefix)
			})
		}
	}
}

func (e *testEnv) checkWrappedClient(rdb redis.UniversalClient, url string) {
	c := e.over(rdb)
	for i := range 20 {
		l := e.lock(c, fmt.Sprint("held", i), longTTL)
		defer e.unlock(l)
		e.noError(nil, l.Extend(e.Context(), 2*time.Hour))
	}
	if holders, err := c.Holders(e.Context()); err != nil || len(holders) != 20 {
		e.Errorf("Holders = %d locks, %v; want 20", len(holders), err)
	}
	findings, err := c.Diagnose(e.Context())
	e.noError(nil, err)
	for _, f := range findings {
		if f.Severity == holdfast.Critical {
			e.Errorf("Diagnose found %+v", f)
		}
	}
	for i := range 6 { // without a counter, a new client's token depends only on the node
		name := fmt.Sprint("token", i)
		first := e.nextToken(openURL(e.T, url), name)
		e.noError(rdb.Del(e.Context(), e.counterKey(name)).Result())
		if diff := e.nextToken(e.over(rdb), name) - first; diff <= 0 || diff >= time.Hour.Microseconds() {
			e.Errorf("the wrapped client's token differs by %d, want a later one of the same epoch", diff)
		}
	}
	byURL := openURL(e.T, url)
	for i, pair := range [][2]*holdfast.Client{{c, byURL}, {byURL, c}} {
		name := fmt.Sprint("handoff", i)
		l := e.lock(pair[0], name, longTTL)
		next := async(func() error { return pair[1].Do(waitContext(e), name, noop) })
		e.waitSubscribedAnywhere(e.channel(name))
		e.unlock(l)
		e.noError(nil, <-next)
	}
}

// waitSubscribedAnywhere waits for a subscriber on any of the shared servers.
func (e *testEnv) waitSubscribedAnywhere(channel string) {
	servers := slices.Concat(redistest.SharedCluster(e).Nodes, redistest.SharedGroup(e).Servers, []*redistest.Server{redistest.Shared(e)})
	testutil.Eventually(e, "the waiter has subscribed", func() bool {
		for _, s := range servers {
			for _, command := range []string{"NUMSUB", "SHARDNUMSUB"} {
				if reply, err := s.TryDo("PUBSUB", command, channel); err == nil && reply.([]any)[1] != int64(0) {
					return true
				}
			}
		}
		return false
	})
}

// Earlier versions keep an epoch record when a cluster client is wrapped.
func TestWrappedClusterKeepsEpochRecord(t *testing.T) {
	t.Parallel()
	cluster := redistest.SharedCluster(t)
	e := newEnv(t, nil, redisstore.HashLayout)
	cluster.Do("SET", e.prefix+"{hf:epoch}", "90000 id")
	floor := time.Now().Add(90000 * time.Hour).UnixMicro()
	c := e.over(wrappedClient{redis.NewClusterClient(&redis.ClusterOptions{Addrs: cluster.Addrs(), ReadTimeout: waitTimeout})})
	e.checkIncreasing(floor, e.nextToken(c, "k"))
}

func TestNewDialsNoNodeOfAWrappedCluster(t *testing.T) {
	t.Parallel()
	cluster := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: []string{"127.0.0.1:1"},
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			t.Error("New has called the dialer")
			return nil, net.ErrClosed
		},
	})
	defer cluster.Close()
	c, err := redisstore.New(wrappedClient{cluster}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.Close(canceledContext())
}

func TestUnsafeWrappedClients(t *testing.T) {
	t.Parallel()
	ring := redis.NewRing(&redis.RingOptions{Addrs: map[string]string{"a": redistest.Shared(t).Addr()}})
	defer ring.Close()
	if _, err := redisstore.New(wrappedClient{ring}, nil); !errors.Is(err, holdfast.ErrInvalid) {
		t.Errorf("New with a wrapped Ring: %v, want ErrInvalid", err)
	}

	cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: redistest.SharedCluster(t).Addrs(), ReadTimeout: waitTimeout})
	defer cluster.Close()
	c, err := redisstore.New(wrappedClient{cluster}, &redisstore.Options{Replicas: 1, Client: *longTimeout})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(canceledContext())
	if _, err := c.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "redis.ClusterClient") {
		t.Errorf("TryLock with Replicas on a wrapped cluster client: %v, want ErrRefused with a remedy", err)
	}
}

// A tunnelHook counts connections and sends them to an address of its own.
type tunnelHook struct {
	addr  string
	dials atomic.Int32
}

func (h *tunnelHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		h.dials.Add(1)
		return next(ctx, network, h.addr)
	}
}

func (*tunnelHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (*tunnelHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func TestHandshakeUsesPoolAndHooks(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	closed := redistest.NewLink(t, e.Addr())
	closed.Refuse()
	rdb, tunnel := redis.NewClient(&redis.Options{Addr: closed.Addr(), ReadTimeout: waitTimeout}), &tunnelHook{addr: e.Addr()}
	rdb.AddHook(tunnel)
	c := e.over(rdb)
	for range 20 {
		e.noError(nil, c.Ping(t.Context()))
	}
	if n := tunnel.dials.Load(); n != 1 {
		t.Errorf("20 calls of Ping opened %d connections, want 1", n)
	}
	e.unlock(e.tryLock(c, "k"))
}
