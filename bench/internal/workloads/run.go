package workloads

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Plan describes a run.
type Plan struct {
	Sizes
	Selected []Benchmark
	Profiles string // a directory, or "" for no profiles
	Progress io.Writer
}

// A runner executes a plan.
type runner struct {
	Plan
	jvms   jvmPool
	idling sync.WaitGroup // the trials that wait for workload.afterIdle

	mu      sync.Mutex // guards results.Rows and progress
	results Results
}

// Run runs the selected benchmarks until ctx ends. A failure becomes the Problem of a row,
// and the run continues.
func (p Plan) Run(ctx context.Context) *Results {
	r := &runner{Plan: p}
	defer r.jvms.close()
	for _, b := range slices.SortedStableFunc(slices.Values(p.Selected), func(a, b Benchmark) int { return a.phase() - b.phase() }) {
		if ctx.Err() == nil {
			r.runBenchmark(ctx, b)
		}
	}
	r.idling.Wait()
	return &r.results
}

// phase orders a run. While the idle stores delete their keys, it runs the workloads of
// one round, which are the least sensitive to load.
func (w Workload) phase() int {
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
func (r *runner) runBenchmark(ctx context.Context, b Benchmark) {
	var servers deployment
	stop, err := servertest.Run(func(tb testing.TB) { servers = b.Store.start(tb) })
	defer stop()
	if err != nil {
		r.record(b, Row{Contestant: b.Store.Title, Round: 1}, err)
		return
	}
	r.results.addVersion(servers.version)
	trials := make([]*trial, len(b.Contestants))
	for round := range r.roundsOf(b.Workload) {
		for turn := 0; turn < len(trials) && ctx.Err() == nil; turn++ {
			i := (round + turn) % len(trials)
			if trials[i] == nil {
				trials[i] = &trial{ctx: ctx, Plan: r.Plan, benchmark: b, contestant: b.Contestants[i], servers: servers, jvms: &r.jvms}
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

func (s Sizes) roundsOf(w Workload) int {
	switch {
	case w.once:
		return 1
	case w.warmUp == nil:
		return s.ColdRounds
	}
	return s.Rounds
}

// runRound measures one round. It reports whether the trial remains open for another.
func (r *runner) runRound(t *trial, round int) bool {
	b, result := t.benchmark, Row{Contestant: t.contestant.Name, Round: round}
	err := t.step(func() {
		if t.url == "" {
			if i := slices.IndexFunc(ComparedStores, func(s Store) bool { return s.Name == t.contestant.Store }); i >= 0 {
				t.servers = ComparedStores[i].start(t)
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

func (r *runner) record(b Benchmark, result Row, err error) {
	result.Benchmark, result.Load = b.ID(), loadAverage()
	line := fmt.Sprintf("%s %s %d %-18s", time.Now().Format(time.TimeOnly), b.ID(), result.Round, result.Contestant)
	if err != nil {
		result.Values, result.Problem = nil, err.Error()
		line += " failed: " + result.Problem
	}
	for _, c := range b.Columns {
		if v, ok := result.Values[c.Key]; ok {
			line += fmt.Sprintf(" %s=%.2f", c.Key, v)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintln(r.Progress, line)
	r.results.Rows = append(r.results.Rows, result)
}
