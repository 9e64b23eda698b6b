package main

import "slices"

// A sharedKind makes the workloads for a kind of lock that many can hold.
type sharedKind struct {
	kind    kind
	holders string // what they are called in the names and titles of workloads
}

var (
	readLocks = sharedKind{readKind, "readers"}
	permits   = sharedKind{permitKind, "permits"}
)

func (k sharedKind) parallel() workload {
	return k.cycles("", "distinct names", request{N: 64})
}

func (k sharedKind) oneName() workload {
	return k.cycles("-one", "one name", request{N: 64, OneName: true})
}

// cycles acquires and releases in a loop.
func (k sharedKind) cycles(suffix, names string, r request) workload {
	return workload{
		name: string(k.kind) + suffix, title: "64 " + k.holders + ", " + names, kind: k.kind,
		columns: slices.Concat([]column{{"rate", "cycles/s"}}, costColumns),
		warmUp:  func(t *trial) { t.warmUp(1, r) },
		measure: func(t *trial) values {
			_, v := t.cycle(r, t.duration)
			return v
		},
	}
}

// amongHolders measures one more holder of a lock that many hold.
func (k sharedKind) amongHolders() workload {
	return workload{
		name: k.holders, title: "one among many " + k.holders, kind: k.kind,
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
}
