package main

import (
	"context"
	"slices"
	"time"
)

// values are the results of one measurement, by column key.
type values map[string]float64

// A workload is a scenario in which contestants are measured.
type workload struct {
	name, title string
	// baseline is the contestant that the others are compared with. ratio is the key of
	// the column to compare.
	baseline, ratio string
	columns         []column
	measure         func(context.Context, *trial) (values, error)

	servers       int // number of servers; 0 means 1
	dead, stopped int // how many of the last servers are killed or stopped
}

type column struct{ key, title string }

func workloads() []workload {
	return []workload{
		serialWorkload(), parallelWorkload(), handOffWorkload(), holdManyWorkload(), contentionWorkload(),
		quorumSerialWorkload(), quorumKilledWorkload(), quorumStoppedWorkload(), quorumParallelWorkload(),
	}
}

func findWorkload(name string) (workload, error) {
	return find(workloads(), "workload", name, func(w workload) string { return w.name })
}

// sizes are the parameters of a run that tests scale down.
type sizes struct {
	For     time.Duration // duration of each measurement
	Cycles  int           // minimum cycles: per goroutine in W1, W2 and W7 to W9, in total in W10
	Held    int           // number of locks in W5
	Lease   time.Duration // TTL in W5
	Waiters int           // number of waiters in W6
	Grace   time.Duration // a call that is overdue by this long counts as stuck
}

func fullSizes() sizes {
	return sizes{For: 3 * time.Second, Held: 10_000, Lease: 6 * time.Second, Waiters: 1_000, Grace: 5 * time.Second}
}

// A trial is one measurement of one contestant. It has its own process and servers.
type trial struct {
	Workload, Contestant string
	Addr                 string   // the first server
	Addrs                []string // all servers
	sizes
	Role string // "waiter" in the second process of W4
}

// longTTL is for workloads in which nothing should expire.
const longTTL = 30 * time.Second

func (t *trial) open(ctx context.Context, ttl time.Duration) (locker, *meter, error) {
	c, err := findContestant(t.Contestant)
	if err != nil {
		return nil, nil, err
	}
	l, err := c.open(ctx, settings{Addr: t.Addr, Addrs: t.Addrs, TTL: ttl})
	if err != nil {
		return nil, nil, err
	}
	m, err := newMeter(t.Addr, c.directCommands)
	return l, m, err
}

// quantile returns the q-quantile of sorted samples, in microseconds.
func quantile(sorted []time.Duration, q float64) float64 {
	i := min(int(q*float64(len(sorted))), len(sorted)-1)
	return float64(sorted[i].Nanoseconds()) / 1e3
}

func sorted(samples ...[]time.Duration) []time.Duration {
	all := slices.Concat(samples...)
	slices.Sort(all)
	return all
}
