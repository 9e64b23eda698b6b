//go:build soak

package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestConnectionLimit checks that a client opens a bounded number of connections per server
// under concurrent load. A slow machine counts as a distant server.
func TestConnectionLimit(t *testing.T) { // not parallel: it loads the machine
	const most = testhook.MaxInFlight + 3
	opts := holdfast.Options{Timeout: waitTimeout} // timeouts would cause extra connections
	open := func(t *testing.T, url string) *holdfast.Client {
		c, err := redisstore.Open(t.Context(), url, &opts)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(canceledContext()) })
		return c
	}
	withUserClient := func(o redis.Options, limit int) func(*testing.T) {
		return func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{})
			o.Addr, o.ReadTimeout = s.Addr(), waitTimeout
			rdb := redis.NewClient(&o)
			defer rdb.Close()
			c, err := redisstore.New(rdb, &redisstore.Options{Client: opts})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(canceledContext())
			checkConnections(t, c, limit, s)
		}
	}
	withSentinel := func(parameters string) func(*testing.T) {
		return func(t *testing.T) {
			g := redistest.StartGroup(t, redistest.Spec{})
			checkConnections(t, open(t, g.URL()+parameters), most, g.Master())
		}
	}
	concurrently(t, map[string]func(*testing.T){
		"one server": func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{})
			checkConnections(t, open(t, s.URL()), most, s)
		},
		"few connections": func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{})
			s.Do("CONFIG", "SET", "maxclients", "100")
			checkConnections(t, open(t, s.URL()), 5, s)
		},
		"small pool": withUserClient(redis.Options{PoolSize: 5, PipelinePoolSize: -1}, 5),
		"cluster": func(t *testing.T) {
			c := redistest.StartCluster(t, redistest.Spec{})
			checkConnections(t, open(t, "redis+cluster://"+c.Nodes[0].Addr()), most, c.Nodes...)
		},
		"sentinels":   withSentinel(""),
		"replicas":    withSentinel("?replicas=1&replicas_timeout=20s"),
		"user client": withUserClient(redis.Options{PipelinePoolSize: -1}, most),
		// By default go-redis has a separate pool for pipelines.
		"user client by default": withUserClient(redis.Options{}, most+testhook.MaxInFlight),
	})
}

// checkConnections holds one lock while it acquires, extends and releases many others
// concurrently. No server may have more than limit connections.
func checkConnections(t *testing.T, c *holdfast.Client, limit int, servers ...*redistest.Server) {
	t.Helper()
	clients := func(s *redistest.Server) string { return s.Do("CLIENT", "LIST").(string) }
	cycle := func(name string) error {
		l, err := c.Mutex(name, longTTL).Lock(t.Context())
		if err != nil {
			return err
		}
		return errors.Join(l.Extend(t.Context(), time.Hour), l.Unlock())
	}
	if _, err := c.Mutex("held", longTTL).Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	testutil.Eventually(t, "the client subscribes to revocations", func() bool {
		return slices.ContainsFunc(servers, func(s *redistest.Server) bool { return strings.Contains(clients(s), " cmd=subscribe ") })
	})
	var wg sync.WaitGroup
	for i := range 32 {
		wg.Go(func() {
			for range 20 {
				if err := cycle(fmt.Sprint("name:", i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	done := async(func() error { wg.Wait(); return nil })
	counts := make([]int, len(servers))
	for busy := true; busy; {
		select {
		case <-done:
			busy = false
		case <-time.After(5 * time.Millisecond):
		}
		for i, s := range servers {
			counts[i] = max(counts[i], strings.Count(clients(s), " user=default "))
		}
	}
	t.Logf("%v connections", counts)
	if n := slices.Max(counts); n > limit {
		t.Errorf("%d connections to a server, want at most %d", n, limit)
	}
}
