package redisstore_test

import (
	"crypto/rand"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestConformance checks the driver contract in both layouts, on servers that the
// suite restarts. TestConformanceConfigurations has the other configurations.
func TestConformance(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T){}
	for _, layout := range []string{"hash", "string"} {
		s := redistest.Start(t, redistest.Spec{AOF: true})
		tests[layout] = restarts(s, atURL(s.URL(), "layout="+layout))
	}
	// This is the longest test, and parallel subtests would queue behind all others.
	concurrently(t, tests)
}

// concurrently runs tests that mostly sleep, all at the same time: more than
// t.Parallel would on a small machine.
func concurrently(t *testing.T, tests map[string]func(*testing.T)) {
	var all sync.WaitGroup
	for name, test := range tests {
		all.Go(func() { t.Run(name, test) })
	}
	all.Wait()
}

// restarts is conforms over a server that the suite may restart.
func restarts(s *redistest.Server, place func(testing.TB) func() driver.Store) func(*testing.T) {
	var restart func(forget bool)
	if s != nil {
		restart = func(forget bool) {
			if s.Kill(); forget {
				s.Wipe()
			}
			s.Restart()
		}
	}
	return func(t *testing.T) {
		drivertest.Run(t, drivertest.Harness{Place: place, Unit: 100 * time.Millisecond, Restart: restart})
	}
}

// atURL opens stores over the connections of one URL, under a prefix of their own.
func atURL(server, parameters string) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		rdb, o, err := redisstore.Connect(server + "?timeout=20s&prefix=app:" + rand.Text() + ":&" + parameters)
		if err != nil {
			tb.Fatal(err)
		}
		return stores(tb, rdb, o)
	}
}

func stores(tb testing.TB, rdb redis.UniversalClient, o *redisstore.Options) func() driver.Store {
	tb.Cleanup(func() { _ = rdb.Close() })
	return func() driver.Store {
		s, err := redisstore.NewStore(rdb, o)
		if err != nil {
			tb.Fatal(err)
		}
		return s
	}
}
