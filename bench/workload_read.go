package main

import "slices"

var (
	readParallel = reading("read", "64 readers, distinct names", request{N: 64})
	readOneName  = reading("read-one", "64 readers, one name", request{N: 64, OneName: true})
)

// reading acquires and releases read locks.
func reading(name, title string, r request) workload {
	return workload{
		name: name, title: title, read: true,
		columns: slices.Concat([]column{{"rate", "cycles/s"}}, costColumns),
		warmUp:  func(t *trial) { t.warmUp(1, r) },
		measure: func(t *trial) values {
			_, v := t.cycle(r, t.duration)
			return v
		},
	}
}

// readAmongHolders measures one more reader of a lock that many hold.
var readAmongHolders = workload{
	name: "readers", title: "one reader among many", read: true,
	columns: slices.Concat([]column{{"p50", "median acquire, µs"}, {"rate", "cycles/s"}}, costColumns),
	warmUp: func(t *trial) {
		// Their long TTL keeps renewals out of the counts.
		t.startWorker(100 * defaultTTL).call(request{Op: opLock, N: t.contestant.size, OneName: true})
		t.workers = nil // the holders take no part in the cycles
		t.warmUp(1, request{N: 1, OneName: true})
	},
	measure: func(t *trial) values {
		total, v := t.cycle(request{N: 1, OneName: true}, t.duration)
		v["p50"] = micros(quantile(total.Samples, 0.5))
		return v
	},
}
