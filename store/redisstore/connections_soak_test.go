//go:build soak

package redisstore_test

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
)

// TestConnections: whatever a client does at once, it has five connections to a
// server at most, four more than to take one lock after the other.
func TestConnections(t *testing.T) { // not parallel: it loads the machine
	patient := holdfast.Options{Timeout: limit} // a slow machine is no reason for more of them
	opened := func(t *testing.T, url string) *holdfast.Client {
		c, err := redisstore.Open(t.Context(), url, &patient)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(ended()) })
		return c
	}
	brought := func(o redis.Options, most int) func(*testing.T) {
		return func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{})
			o.Addr, o.ReadTimeout = s.Addr(), limit
			rdb := redis.NewClient(&o)
			defer rdb.Close()
			c, err := redisstore.New(rdb, &redisstore.Options{Client: patient})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(ended())
			crowded(t, c, most, s)
		}
	}
	inGroup := func(parameters string) func(*testing.T) {
		return func(t *testing.T) {
			g := redistest.StartGroup(t, redistest.Spec{})
			crowded(t, opened(t, g.URL()+parameters), 5, g.Master())
		}
	}
	concurrently(t, map[string]func(*testing.T){
		"one server": func(t *testing.T) {
			s := redistest.Start(t, redistest.Spec{})
			crowded(t, opened(t, s.URL()), 5, s)
		},
		"cluster": func(t *testing.T) {
			c := redistest.StartCluster(t, redistest.Spec{})
			crowded(t, opened(t, "redis+cluster://"+c.Nodes[0].Addr()), 5, c.Nodes...)
		},
		"sentinels":  inGroup(""),
		"replicas":   inGroup("?replicas=1&replicas_timeout=20s"),
		"own client": brought(redis.Options{PipelinePoolSize: -1}, 5),
		// By default go-redis keeps others for pipelines.
		"own client by default": brought(redis.Options{}, 5+redisstore.LaneCount),
	})
}

// crowded takes, extends and frees many locks at once while one is held for long, and
// counts the connections to each server.
func crowded(t *testing.T, c *holdfast.Client, most int, servers ...*redistest.Server) {
	t.Helper()
	clients := func(s *redistest.Server) string { return s.Do("CLIENT", "LIST").(string) }
	cycle := func(name string) error {
		l, err := c.Mutex(name, long).Lock(t.Context())
		if err != nil {
			return err
		}
		return errors.Join(l.Extend(t.Context(), time.Hour), l.Unlock())
	}
	if _, err := c.Mutex("held", long).Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	testutil.Eventually(t, "listening for forced releases", func() bool {
		return slices.ContainsFunc(servers, func(s *redistest.Server) bool { return strings.Contains(clients(s), " sub=1 ") })
	})
	var crowd sync.WaitGroup
	for i := range 32 {
		crowd.Go(func() {
			for range 20 {
				if err := cycle(fmt.Sprint("name:", i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	over := begin(func() error { crowd.Wait(); return nil })
	counts := make([]int, len(servers))
	for busy := true; busy; {
		select {
		case <-over:
			busy = false
		case <-time.After(5 * time.Millisecond):
		}
		for i, s := range servers {
			counts[i] = max(counts[i], strings.Count(clients(s), " user=default "))
		}
	}
	t.Logf("%v connections", counts)
	if n := slices.Max(counts); n > most {
		t.Errorf("%d connections to a server, want at most %d", n, most)
	}
}
