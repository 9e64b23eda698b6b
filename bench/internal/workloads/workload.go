// Package workloads defines the benchmarks and their targets, starts their servers and workers,
// and measures them.
package workloads

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// A Benchmark is a workload on a store, with its contestants and targets.
type Benchmark struct {
	Store Store
	Workload
	Contestants []contestants.Contestant // the targets apply to the first
	Targets     []Target
}

// ID returns the name STORE/WORKLOAD.
func (b Benchmark) ID() string { return b.Store.Name + "/" + b.Name }

// Matches reports whether a word of -run selects b.
func (b Benchmark) Matches(name string) bool {
	return name == b.ID() || name == b.Store.Name || name == b.Name
}

// A Workload is a scenario in which contestants are measured. Its functions report a
// failure through the trial.
type Workload struct {
	Name, Title string
	Columns     []Column
	// warmUp starts the workers that all rounds share. If it is nil, the workload is
	// cold: each round is a new trial.
	warmUp  func(*trial)
	measure func(*trial) Values
	// afterIdle measures again after sizes.idle. Later benchmarks run in the meantime.
	afterIdle func(*trial, Values) Values
	once      bool // there is only one round
	OnRequest bool // it runs only if -run selects it
	kind      contestants.Kind
	family    string // workloads of one family run the same code, which a JVM compiles once
}

// Values are the results of one round, by column key.
type Values map[string]float64

// Column is one figure that a workload measures.
type Column struct{ Key, Title string }

// Sizes are the parameters that -quick and the tests scale down.
type Sizes struct {
	Rounds, ColdRounds int
	Duration           time.Duration // of a round
	jit                time.Duration // the warm-up of a JVM
	idle               time.Duration // until what is left in a store is measured
	queueing           time.Duration // the least time for which processes wait
	processes          int
	live               int // names that are held or awaited at once
	many               int // names in the workloads that unlock or use many
}

var (
	FullSizes = Sizes{
		Rounds: 7, ColdRounds: 3, Duration: 350 * time.Millisecond, jit: 25 * time.Second, idle: 2 * time.Minute,
		queueing: 3 * time.Second, processes: 200, live: 10_000, many: 100_000,
	}
	QuickSizes = Sizes{
		Rounds: 5, ColdRounds: 1, Duration: 300 * time.Millisecond, jit: 6 * time.Second, idle: 2 * time.Minute,
		queueing: time.Second, processes: 200, live: 10_000, many: 10_000,
	}
)

// defaultTTL is the default of both Holdfast and Redisson.
const defaultTTL = 30 * time.Second

// Quantile returns the q-quantile of the samples, which it sorts.
func Quantile(samples []time.Duration, q float64) time.Duration {
	slices.Sort(samples)
	return samples[min(int(q*float64(len(samples))), len(samples)-1)]
}

// Micros converts d to microseconds.
func Micros(d time.Duration) float64 { return float64(d) / 1e3 }
func millis(d time.Duration) float64 { return float64(d) / 1e6 }
