// Recovery measures how soon clients work again after a fault of Redis, and how fast they clean up.
// It starts its own servers. ../README.md describes the method.
//
//	go run ./recovery
package main

import (
	"flag"
	"fmt"
	"log"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// stranded is the result of a trial after which the server had a hold that nobody would release.
const stranded time.Duration = -1

func main() {
	trials := flag.Int("trials", 3, "number of trials that count for each median")
	flag.Parse()
	logging.Disable()
	report := func(title string, trial func(testing.TB) time.Duration) {
		fmt.Printf("%-46s %s\n", title, measure(*trials, trial))
	}
	report("2,000 canceled calls, until all are free", canceledCalls(2000))
	report("20,000 canceled calls, until all are free", canceledCalls(20000))
	report("Close with 100 calls on a silent server", closeOnSilentServer(100))
	report("Close with 1,000 calls on a silent server", closeOnSilentServer(1000))
	report("Empty restart, Holdfast", slowestRecovery(emptyRestart, openHoldfast))
	report("Empty restart, redsync", slowestRecovery(emptyRestart, openRedsync))
	report("Planned failover, Holdfast", slowestRecovery(plannedFailover, openHoldfast))
	report("Planned failover, redsync", slowestRecovery(plannedFailover, openRedsync))
}

// measure describes the median of n trials that strand no hold.
func measure(n int, trial func(testing.TB) time.Duration) string {
	var results []time.Duration
	tried := 0
	for ; len(results) < n && tried < 10*n; tried++ {
		cleanup, err := servertest.Run(func(tb testing.TB) {
			if d := trial(tb); d != stranded {
				results = append(results, d.Round(time.Millisecond))
			}
		})
		cleanup()
		if err != nil {
			log.Fatal(err)
		}
	}
	if len(results) == 0 {
		log.Fatal("every trial stranded a hold")
	}
	slices.Sort(results)
	return fmt.Sprintf("%v, of %v in %d trials", results[len(results)/2], results, tried)
}
