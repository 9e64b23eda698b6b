package main

import "time"

const takeOverTTL = 4 * time.Second // the shortest session that ZooKeeper usually allows

// takeOver measures the time from killing a holder until a waiter has its lock. The
// holders are killed at times that are spread evenly over the renewal interval.
var takeOver = workload{
	name: "takeover", title: "take-over after kill -9", once: true,
	columns: []column{{"p50", "median take-over, µs"}},
	measure: func(t *trial) values {
		const victims = 5
		for range victims {
			t.startWorker(takeOverTTL)
		}
		waiter := t.startWorker(takeOverTTL)
		for i := range victims {
			t.workers[i].call(request{Op: opLock, First: i, N: 1})
		}
		waiter.call(request{Op: opPrepare, N: victims})
		waiter.call(request{Op: opAwait})
		var killed [victims]int64
		for i := range victims {
			t.sleep(takeOverTTL / 3 / victims / 2)
			killed[i] = time.Now().UnixNano()
			t.workers[i].kill()
			t.sleep(takeOverTTL / 3 / victims / 2)
		}
		var samples []time.Duration
		for range victims {
			locked := waiter.call(request{Op: opGranted, Duration: 2 * takeOverTTL})
			if locked.At < killed[locked.Name] {
				t.Fatal("the waiter acquired the lock of a live holder")
			}
			samples = append(samples, time.Duration(locked.At-killed[locked.Name]))
		}
		return values{"p50": micros(quantile(samples, 0.5))}
	},
}
