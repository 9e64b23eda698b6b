package workloads

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

func TestMain(m *testing.M) {
	contestants.Adapters["no lock"] = func(context.Context, contestants.Settings) (contestants.Locker, error) { return noLock{}, nil }
	contestants.ServeIfWorker()
	if err := os.Chdir("../.."); err != nil { // The benchmarks run in the folder bench.
		panic(err)
	}
	os.Exit(m.Run())
}

// noLock excludes nobody.
type noLock struct{}

func (l noLock) Lock(context.Context, string) (func() error, error) { return l.Close, nil }
func (noLock) Close() error                                         { return nil }

func TestFailureKeepsOtherRows(t *testing.T) {
	missing := Store{Name: "missing", start: func(tb testing.TB) deployment {
		tb.Fatal("no server")
		return deployment{}
	}}
	w := Workload{Name: "w", measure: func(t *trial) Values {
		if t.contestant.Name == "bad" {
			t.Fatal("stuck")
		}
		return Values{"x": 1}
	}}
	p := Plan{Sizes: Sizes{ColdRounds: 2}, Progress: t.Output(), Selected: []Benchmark{
		{missing, w, contestants.Libraries("good"), nil}, {sqliteStore, w, contestants.Libraries("bad", "good"), nil},
	}}
	r := p.Run(t.Context())
	if len(r.Rows) != 5 || len(r.Rounds("sqlite/w", "good").Values("x")) != 2 || r.Failure() == nil {
		t.Errorf("got %+v, want three failures and two results", r.Rows)
	}
}

func TestEachPeerTargetHasABenchmark(t *testing.T) {
	for id := range peerTargets {
		if !slices.ContainsFunc(append(peerBenchmarks(), TurnBenchmarks()...), func(b Benchmark) bool { return b.ID() == id && len(b.Targets) > 0 }) {
			t.Errorf("no benchmark has the targets of %s", id)
		}
	}
}
