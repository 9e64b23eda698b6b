package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func storeWorkloads() []workload {
	cycles := func(name, title string, goroutines int) workload {
		w := uncontendedWorkload(name, title, goroutines)
		w.columns = clientColumns
		return w
	}
	handOff := workload{
		name: "handoff", title: "hand-off to a waiting process", once: true,
		columns: []column{{"called50", "p50 µs"}, {"called99", "p99 µs"}, {"samples", "hand-offs"}},
		measure: func(ctx context.Context, t *trial) (values, error) {
			t.For *= 10 // most of the time is spent waiting
			return measureHandOff(ctx, t)
		},
	}
	return []workload{
		cycles("parallel", "64 goroutines", 64), cycles("serial", "1 goroutine", 1),
		rivalsWorkload(), handOff, takeOverWorkload(), sqlHeldWorkload(),
	}
}

// clientColumns are the figures about cycles that need no statistics from the server.
var clientColumns = []column{
	{"rate", "cycles/s"}, {"p50", "p50 µs"}, {"p99", "p99 µs"}, {"cpu", "client CPU µs per cycle"}, {"allocs", "allocations per cycle"},
}

func findStoreWorkload(name string) (workload, error) {
	return find(storeWorkloads(), "workload", name, func(w workload) string { return w.name })
}

// A storePlan describes a run of -stores.
type storePlan struct {
	stores    []store
	workloads []workload
	rounds    int
	sizes     sizes
	profiles  string // a directory, or "" for no profiles
	progress  io.Writer
}

// A storeRun is a plan with its servers and results.
type storeRun struct {
	storePlan
	began   time.Time
	servers map[string]deployment // by store
	rows    []row
}

// run starts all servers and measures the stores in turn. Every other round has the
// reverse order, and a baseline always runs next to its store.
func (p storePlan) run(ctx context.Context) (*storeRun, error) {
	r := &storeRun{storePlan: p, began: time.Now(), servers: map[string]deployment{}}
	stop, err := servertest.Run(func(tb testing.TB) {
		for _, s := range p.stores {
			r.servers[s.name] = s.start(tb)
		}
		for _, w := range p.workloads {
			servertest.Check(tb, r.runWorkload(ctx, tb, w))
		}
	})
	stop()
	return r, err
}

// An entrant is a contestant on a store.
type entrant struct {
	store store
	name  string
}

func (p storePlan) entrants(w workload) (all []entrant) {
	for _, s := range p.stores {
		for _, c := range s.contestants() {
			if c.runs(w.name) {
				all = append(all, entrant{s, c.name})
			}
		}
	}
	return all
}

func (r *storeRun) runWorkload(ctx context.Context, tb testing.TB, w workload) error {
	entrants, rounds := r.entrants(w), r.rounds
	if w.once {
		rounds = 1
	}
	for _, e := range entrants {
		if e.store.jit && !w.once {
			t := r.trial(tb, w, e)
			t.For *= 3
			if err := new(row).runTrial(ctx, t); err != nil {
				return err
			}
		}
	}
	for round := 1; round <= rounds; round++ {
		for _, e := range entrants {
			t, result := r.trial(tb, w, e), row{Workload: w.name, Contestant: e.name, Round: round, Load: loadAverage()}
			if r.profiles != "" {
				t.Profile = filepath.Join(r.profiles, fmt.Sprintf("%s-%s-%d", e.name, w.name, round))
			}
			if err := result.runTrial(ctx, t); err != nil {
				return err
			}
			result.report(r.progress, w)
			r.rows = append(r.rows, result)
		}
		slices.Reverse(entrants)
	}
	return nil
}

func (r *storeRun) trial(tb testing.TB, w workload, e entrant) trial {
	d := r.servers[e.store.name]
	return trial{Workload: w.name, Contestant: e.name, Store: e.store.name, URL: d.url(tb), Admin: d.admin, sizes: r.sizes}
}
