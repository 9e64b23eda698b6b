package workloads

import (
	"slices"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A sharedKind makes the workloads for a kind of lock that many can hold.
type sharedKind struct {
	kind    contestants.Kind
	holders string // what they are called in the names and titles of workloads
}

var (
	readLocks = sharedKind{contestants.ReadKind, "readers"}
	permits   = sharedKind{contestants.PermitKind, "permits"}
)

func (k sharedKind) parallel() Workload {
	return k.cycles("", "distinct names", contestants.Request{N: 64})
}

func (k sharedKind) oneName() Workload {
	return k.cycles("-one", "one name", contestants.Request{N: 64, OneName: true})
}

// cycles acquires and releases in a loop.
func (k sharedKind) cycles(suffix, names string, r contestants.Request) Workload {
	return Workload{
		Name: string(k.kind) + suffix, Title: "64 " + k.holders + ", " + names, kind: k.kind,
		Columns: slices.Concat([]Column{{"rate", "cycles/s"}}, costColumns),
		warmUp:  func(t *trial) { t.warmUp(1, r) },
		measure: func(t *trial) Values {
			_, v := t.cycle(r, t.Duration)
			return v
		},
	}
}

// amongHolders measures one more holder of a lock that many hold.
func (k sharedKind) amongHolders() Workload {
	return Workload{
		Name: k.holders, Title: "one among many " + k.holders, kind: k.kind,
		Columns: slices.Concat([]Column{{"p50", "median acquire, µs"}, {"rate", "cycles/s"}}, costColumns),
		warmUp: func(t *trial) {
			// Their long TTL keeps renewals out of the counts.
			t.startWorker(100 * defaultTTL).call(contestants.Request{Op: contestants.OpLock, N: t.contestant.Size, OneName: true})
			t.workers = nil // the holders take no part in the cycles
			t.warmUp(1, contestants.Request{N: 1, OneName: true})
		},
		measure: func(t *trial) Values {
			total, v := t.cycle(contestants.Request{N: 1, OneName: true}, t.Duration)
			v["p50"] = Micros(Quantile(total.Samples, 0.5))
			return v
		},
	}
}
