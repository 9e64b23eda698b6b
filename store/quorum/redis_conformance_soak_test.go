//go:build soak

package quorum_test

import (
	"crypto/rand"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestConformanceOnRedis runs the conformance suite on three Redis servers with the
// hash layout and on five with the string layout.
func TestConformanceOnRedis(t *testing.T) {
	servers := make([]*redistest.Server, 5)
	for i := range servers {
		servers[i] = redistest.Start(t, redistest.Spec{})
	}
	var all sync.WaitGroup // run concurrently, since the suites mostly sleep
	for n, layout := range map[int]redisstore.Layout{3: redisstore.HashLayout, 5: redisstore.StringLayout} {
		all.Go(func() {
			t.Run(fmt.Sprint(n), func(t *testing.T) {
				// A node must reply within half the shortest TTL, so allow for a busy machine.
				drivertest.Run(t, drivertest.Harness{Place: onRedis(servers[:n], layout), Unit: 2 * time.Second, Lag: 500 * time.Millisecond, Parallel: true})
			})
		})
	}
	all.Wait()
}

// onRedis returns a Harness.Place function that gives each case its own key prefix.
func onRedis(servers []*redistest.Server, layout redisstore.Layout) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		prefix := rand.Text() + ":"
		return func() driver.Store {
			stores := make([]driver.Store, len(servers))
			for i, s := range servers {
				rdb := redis.NewClient(&redis.Options{Addr: s.Addr(), ContextTimeoutEnabled: true, MaxRetries: -1})
				tb.Cleanup(func() { _ = rdb.Close() })
				store, err := redisstore.NewStore(rdb, &redisstore.Options{Prefix: prefix, Layout: layout})
				if err != nil {
					tb.Fatalf("NewStore: %v", err)
				}
				stores[i] = store
			}
			s, err := quorum.NewStore(stores, &quorum.Options{NoQuarantine: true}) // the servers are new
			if err != nil {
				tb.Fatalf("NewStore: %v", err)
			}
			return s
		}
	}
}
