package workloads

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

func TestMain(m *testing.M) {
	contestants.Adapters["no lock"] = func(context.Context, contestants.Settings) (contestants.Locker, error) { return noLock{}, nil }
	contestants.Adapters["lost write"] = openLostWrite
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

// lostWrite excludes, but undoes each sale.
type lostWrite struct {
	contestants.Locker
	rdb *redis.Client
}

func openLostWrite(ctx context.Context, s contestants.Settings) (contestants.Locker, error) {
	l, err := contestants.Adapters["redislock"](ctx, s)
	return lostWrite{l, redis.NewClient(&redis.Options{Addr: contestants.Hosts(s.URL)[0]})}, err
}

func (l lostWrite) Lock(ctx context.Context, name string) (func() error, error) {
	unlock, err := l.Locker.Lock(ctx, name)
	return func() error { return errors.Join(l.rdb.Incr(ctx, stockKey).Err(), unlock()) }, err
}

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
