package workloads

import (
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

const TakeOverTTL = 4 * time.Second // the shortest session that ZooKeeper usually allows

// takeOver measures the time from killing a holder until a waiter has its lock. The
// holders are killed at times that are spread evenly over the renewal interval.
var takeOver = Workload{
	Name: "takeover", Title: "take-over after kill -9", once: true,
	Columns: []Column{{"p50", "median take-over, µs"}},
	measure: func(t *trial) Values {
		const victims = 5
		for range victims {
			t.startWorker(TakeOverTTL)
		}
		waiter := t.startWorker(TakeOverTTL)
		for i := range victims {
			t.workers[i].call(contestants.Request{Op: contestants.OpLock, First: i, N: 1})
		}
		waiter.call(contestants.Request{Op: contestants.OpPrepare, N: victims})
		waiter.call(contestants.Request{Op: contestants.OpAwait})
		var killed [victims]int64
		for i := range victims {
			t.sleep(TakeOverTTL / 3 / victims / 2)
			killed[i] = time.Now().UnixNano()
			t.workers[i].kill()
			t.sleep(TakeOverTTL / 3 / victims / 2)
		}
		var samples []time.Duration
		for range victims {
			locked := waiter.call(contestants.Request{Op: contestants.OpGranted, Duration: 2 * TakeOverTTL})
			if locked.At < killed[locked.Name] {
				t.Fatal("the waiter acquired the lock of a live holder")
			}
			samples = append(samples, time.Duration(locked.At-killed[locked.Name]))
		}
		return Values{"p50": Micros(Quantile(samples, 0.5))}
	},
}
