package main

import (
	"context"
	"io"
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

	// These fields apply to -stores.
	once   bool   // one long trial replaces the rounds
	limits values // targets: the maximum for some columns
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
	WarmUp  time.Duration // minimum time before cycles are counted
	Cycles  int           // minimum cycles: per goroutine in W1, W2 and W7 to W9, in total in W10
	Held    int           // number of locks in W5
	Lease   time.Duration // TTL in W5
	Waiters int           // number of waiters in W6
	Grace   time.Duration // a call that is overdue by this long counts as stuck
}

func fullSizes() sizes {
	return sizes{For: 3 * time.Second, Held: 10_000, Lease: 6 * time.Second, Waiters: 1_000, Grace: 5 * time.Second}
}

// A trial is one measurement of one contestant. It has its own process.
type trial struct {
	Workload, Contestant string
	Addr                 string   // the first server
	Addrs                []string // all servers
	sizes
	Role string // "waiter" or "victim" in a process that the trial has started
	Lock string // the victim's lock

	// With -stores, these fields replace Addr and Addrs.
	Store, URL, Admin string // see deployment
	Profile           string // the path of the profiles, less the extension

	opened []io.Closer
}

// longTTL is for workloads in which nothing should expire.
const longTTL = 30 * time.Second

func (t *trial) open(ctx context.Context, ttl time.Duration) (locker, *meter, error) {
	c, err := t.contestant()
	if err != nil {
		return nil, nil, err
	}
	l, err := c.open(ctx, settings{Addr: t.Addr, Addrs: t.Addrs, URL: t.URL, TTL: ttl})
	if err != nil {
		return nil, nil, err
	}
	t.opened = append(t.opened, l)
	if t.Store != "" {
		return l, &meter{}, nil
	}
	m, err := newMeter(t.Addr, c.directCommands)
	return l, m, err
}

func (t *trial) close() {
	for _, c := range t.opened {
		c.Close()
	}
}

func (t *trial) contestant() (contestant, error) {
	if t.Store == "" {
		return findContestant(t.Contestant)
	}
	s, err := findStore(t.Store)
	if err != nil {
		return contestant{}, err
	}
	return find(s.contestants(), "contestant", t.Contestant, func(c contestant) string { return c.name })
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
