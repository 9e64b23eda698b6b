package integration

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestConformance checks the driver contract in both layouts, on servers that the
// suite restarts. TestConformanceConfigurations has the other configurations.
func TestConformance(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T){}
	for _, layout := range []string{"hash", "string"} {
		// A write survives Kill without a sync, and a slow sync would stall the server until tickets expire.
		s := redistest.Start(t, redistest.Spec{AOF: true, Args: []string{"--appendfsync", "no"}})
		tests[layout] = conformanceWithRestart(s, urlStores(s.URL(), "layout="+layout))
	}
	// This is the longest test, and parallel subtests would queue behind all others.
	concurrently(t, tests)
}

// conformanceWithRestart returns a test that runs the conformance suite. The suite may
// restart s unless it is nil.
func conformanceWithRestart(s *redistest.Server, place func(testing.TB) func() driver.Store) func(*testing.T) {
	var restart func(wipe bool)
	if s != nil {
		restart = func(wipe bool) {
			if s.Kill(); wipe {
				s.Wipe()
			}
			s.Restart()
		}
	}
	return func(t *testing.T) {
		drivertest.Run(t, drivertest.Harness{Place: place, Unit: 100 * time.Millisecond, Parallel: true, Restart: restart})
	}
}

// urlStores returns a Harness.Place function. The stores of each place share a go-redis
// client and a unique prefix.
func urlStores(server, parameters string) func(testing.TB) func() driver.Store {
	return func(tb testing.TB) func() driver.Store {
		rdb, o, err := testhook.Connect(withoutPause(server + "?timeout=20s&prefix=app:" + rand.Text() + ":&" + parameters))
		if err != nil {
			tb.Fatal(err)
		}
		return storeFactory(tb, rdb, o)
	}
}

func storeFactory(tb testing.TB, rdb redis.UniversalClient, o *redisstore.Options) func() driver.Store {
	tb.Cleanup(func() { _ = rdb.Close() })
	return func() driver.Store {
		s, err := redisstore.NewStore(rdb, o)
		if err != nil {
			tb.Fatal(err)
		}
		return s
	}
}
