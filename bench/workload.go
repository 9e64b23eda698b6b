package main

import (
	"slices"
	"time"
)

// A benchmark is a workload on a store, with its contestants and targets.
type benchmark struct {
	store store
	workload
	contestants []contestant // the targets apply to the first
	targets     []target
}

func (b benchmark) id() string { return b.store.name + "/" + b.name }

func (b benchmark) matches(name string) bool {
	return name == b.id() || name == b.store.name || name == b.name
}

// A workload is a scenario in which contestants are measured. Its functions report a
// failure through the trial.
type workload struct {
	name, title string
	columns     []column
	// warmUp starts the workers that all rounds share. If it is nil, the workload is
	// cold: each round is a new trial.
	warmUp  func(*trial)
	measure func(*trial) values
	// afterIdle measures again after sizes.idle. Later benchmarks run in the meantime.
	afterIdle func(*trial, values) values
	once      bool // there is only one round
	onRequest bool // it runs only if -run selects it
	kind      kind
}

// values are the results of one round, by column key.
type values map[string]float64

type column struct{ key, title string }

// sizes are the parameters that -quick and the tests scale down.
type sizes struct {
	rounds, coldRounds int
	duration           time.Duration // of a round
	jit                time.Duration // the warm-up of a JVM
	idle               time.Duration // until what is left in a store is measured
	queueing           time.Duration // the least time for which processes wait
	processes          int
	live               int // names that are held or awaited at once
	many               int // names in the workloads that unlock or use many
}

var (
	fullSizes = sizes{
		rounds: 7, coldRounds: 3, duration: 350 * time.Millisecond, jit: 25 * time.Second, idle: 2 * time.Minute,
		queueing: 3 * time.Second, processes: 200, live: 10_000, many: 100_000,
	}
	quickSizes = sizes{
		rounds: 5, coldRounds: 1, duration: 300 * time.Millisecond, jit: 6 * time.Second, idle: 2 * time.Minute,
		queueing: time.Second, processes: 200, live: 10_000, many: 10_000,
	}
)

// defaultTTL is the default of both Holdfast and Redisson.
const defaultTTL = 30 * time.Second

// quantile returns the q-quantile of the samples, which it sorts.
func quantile(samples []time.Duration, q float64) time.Duration {
	slices.Sort(samples)
	return samples[min(int(q*float64(len(samples))), len(samples)-1)]
}

func micros(d time.Duration) float64 { return float64(d) / 1e3 }
func millis(d time.Duration) float64 { return float64(d) / 1e6 }
