// Recovery measures how soon clients work again after a fault of Redis, and how fast they clean up.
// It starts its own servers. ../README.md describes the method.
//
//	go run ./recovery
//	go run ./recovery -run 'failover, Holdfast' -trials 9
package main

import (
	"flag"
	"fmt"
	"log"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func main() {
	trials := flag.Int("trials", 3, "number of trials for each median")
	only := flag.String("run", "", "measure only what has this `text` in its title")
	flag.Parse()
	if *trials < 1 {
		log.Fatal("-trials must be positive")
	}
	logging.Disable()
	found := false
	report := func(title string, trial func(testing.TB) time.Duration) {
		if strings.Contains(title, *only) {
			found = true
			fmt.Printf("%-46s %s\n", title, measure(*trials, trial))
		}
	}
	report("2,000 canceled calls, until all are free", canceledCalls(2000))
	report("20,000 canceled calls, until all are free", canceledCalls(20000))
	report("Close with 100 calls on a silent server", closeOnSilentServer(100))
	report("Close with 1,000 calls on a silent server", closeOnSilentServer(1000))
	report("Empty restart, Holdfast", slowestRecovery(openHoldfast))
	report("Empty restart, redsync", slowestRecovery(openRedsync))
	report("Planned failover, Holdfast", longestPause(openHoldfast))
	report("Planned failover, redsync", longestPause(openRedsync))
	if !found {
		log.Fatalf("no title has %q", *only)
	}
}

// measure describes the median of n trials.
func measure(n int, trial func(testing.TB) time.Duration) string {
	var results []time.Duration
	for range n {
		cleanup, err := servertest.Run(func(tb testing.TB) { results = append(results, trial(tb).Round(time.Millisecond)) })
		cleanup()
		if err != nil {
			log.Fatal(err)
		}
	}
	slices.Sort(results)
	return fmt.Sprintf("%v, of %v", results[n/2], results)
}
