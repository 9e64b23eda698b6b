package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// A plan describes a run.
type plan struct {
	sizes
	suite    suite
	selected []benchmark
	profiles string // a directory, or "" for no profiles
	progress io.Writer
}

// A runner executes a plan.
type runner struct {
	plan
	jvms   jvmPool
	idling sync.WaitGroup // the trials that wait for workload.afterIdle

	mu      sync.Mutex // guards results.Rows and progress
	results results
}

// run runs the selected benchmarks until ctx ends. A failure becomes the Problem of a row,
// and the run continues.
func (p plan) run(ctx context.Context) *results {
	r := &runner{plan: p}
	defer r.jvms.close()
	for _, b := range slices.SortedStableFunc(slices.Values(p.selected), func(a, b benchmark) int { return a.phase() - b.phase() }) {
		if ctx.Err() == nil {
			r.runBenchmark(ctx, b)
		}
	}
	r.idling.Wait()
	return &r.results
}

// phase orders a run. While the idle stores delete their keys, it runs the workloads of
// one round, which are the least sensitive to load.
func (w workload) phase() int {
	switch {
	case w.afterIdle != nil:
		return 0
	case w.once:
		return 1
	}
	return 2
}

// runBenchmark measures the contestants in turn. Each round starts with another one, so
// that background load affects them equally.
func (r *runner) runBenchmark(ctx context.Context, b benchmark) {
	var servers deployment
	stop, err := servertest.Run(func(tb testing.TB) { servers = b.store.start(tb) })
	defer stop()
	if err != nil {
		r.record(b, row{Contestant: b.store.title, Round: 1}, err)
		return
	}
	r.results.addVersion(servers.version)
	trials := make([]*trial, len(b.contestants))
	for round := range r.roundsOf(b.workload) {
		for turn := 0; turn < len(trials) && ctx.Err() == nil; turn++ {
			i := (round + turn) % len(trials)
			if trials[i] == nil {
				trials[i] = &trial{ctx: ctx, plan: r.plan, benchmark: b, contestant: b.contestants[i], servers: servers, jvms: &r.jvms}
			}
			if !r.runRound(trials[i], round+1) {
				trials[i] = nil
			}
		}
	}
	for _, t := range trials {
		if t != nil {
			t.close()
		}
	}
}

func (s sizes) roundsOf(w workload) int {
	switch {
	case w.once:
		return 1
	case w.warmUp == nil:
		return s.coldRounds
	}
	return s.rounds
}

// runRound measures one round. It reports whether the trial remains open for another.
func (r *runner) runRound(t *trial, round int) bool {
	b, result := t.benchmark, row{Contestant: t.contestant.name, Round: round}
	err := t.step(func() {
		if t.url == "" {
			if s := t.contestant.store; s != nil {
				t.servers = s.start(t)
				r.results.addVersion(t.servers.version)
			}
			t.url = t.servers.url(t)
			if b.warmUp != nil {
				b.warmUp(t)
				t.awaitCompilers()
			}
		}
		result.Values = b.measure(t)
		t.awaitCompilers()
	})
	if err == nil && b.afterIdle != nil {
		r.idling.Go(func() {
			defer t.close()
			err := t.step(func() {
				t.sleep(r.idle)
				result.Values = b.afterIdle(t, result.Values)
			})
			r.record(b, result, err)
		})
		return false
	}
	r.record(b, result, err)
	if err != nil || b.warmUp == nil {
		t.close()
		return false
	}
	return true
}

func (r *runner) record(b benchmark, result row, err error) {
	result.Benchmark, result.Load = b.id(), loadAverage()
	line := fmt.Sprintf("%s %s %d %-18s", time.Now().Format(time.TimeOnly), b.id(), result.Round, result.Contestant)
	if err != nil {
		result.Values, result.Problem = nil, err.Error()
		line += " failed: " + result.Problem
	}
	for _, c := range b.columns {
		if v, ok := result.Values[c.key]; ok {
			line += " " + c.key + "=" + formatNumber(v)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintln(r.progress, line)
	r.results.Rows = append(r.results.Rows, result)
}
