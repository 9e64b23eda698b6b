package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/page"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func TestMain(m *testing.M) {
	adapters["no lock"] = func(context.Context, settings) (locker, error) { return noLock{}, nil }
	runIfChild()
	os.Exit(m.Run())
}

// noLock excludes nobody.
type noLock struct{}

func (l noLock) Lock(context.Context, string) (func() error, error) { return l.Close, nil }
func (noLock) Close() error                                         { return nil }

func (r *results) add(benchmark, contestant, key string, rounds ...float64) {
	for i, v := range rounds {
		r.Rows = append(r.Rows, row{Benchmark: benchmark, Contestant: contestant, Round: i + 1, Values: values{key: v}})
	}
}

func TestVerdicts(t *testing.T) {
	b := benchmark{store: redisStore, workload: serial, contestants: libraries("own", "broken", "absent")}
	var r results
	r.add(b.id(), "own", "p50", 10, 40, 30)
	r.add(b.id(), "low", "p50", 20, 20, 30)
	r.add(b.id(), "high", "p50", 5, 80, 60)
	r.add(b.id(), "broken", "p50", 1)
	r.Rows = append(r.Rows, row{Benchmark: b.id(), Contestant: "broken", Round: 2, Problem: "stuck"})
	for want, target := range map[string]target{
		"median cycle ÷ low|1 [0.5–2]|≤ 1|yes":                 atMost("p50", 1, "high", "low"),
		"median cycle ÷ low|1 [0.5–2]|< 1|**no**":              below("p50", 1, "low", "high"),
		"median cycle ÷ high|0.5 [0.5–2]|≥ 1|**no**":           atLeast("p50", 1, "high", "low"),
		"median cycle ÷ low|1 [0.5–2]|≤ 1|yes, without absent": atMost("p50", 1, "low", "absent"),
		"median cycle ÷ absent|–|≤ 1|not measured":             atMost("p50", 1, "absent"),
		"median cycle, µs|30 [10–40]|≤ 1,500|yes":              atMost("p50", 1500),
		"median cycle, µs|1|≤ 2|**failed**":                    atMost("p50", 2).of(1),
		"median cycle, µs|30 [10–40]|–|–":                      {key: "p50"},
	} {
		if got := strings.Join(r.judge(b, target)[1:], "|"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFailureKeepsOtherRows(t *testing.T) {
	missing := store{name: "missing", start: func(tb testing.TB) deployment {
		tb.Fatal("no server")
		return deployment{}
	}}
	w := workload{name: "w", measure: func(t *trial) values {
		if t.contestant.name == "bad" {
			t.Fatal("stuck")
		}
		return values{"x": 1}
	}}
	p := plan{sizes: sizes{coldRounds: 2}, progress: t.Output(), selected: []benchmark{
		{missing, w, libraries("good"), nil}, {sqliteStore, w, libraries("bad", "good"), nil},
	}}
	r := p.run(t.Context())
	if len(r.Rows) != 5 || len(r.rounds("sqlite/w", "good").values("x")) != 2 || r.failure() == nil {
		t.Errorf("got %+v, want three failures and two results", r.Rows)
	}
}

// copyPages returns a directory with copies of the pages that -into rewrites.
func copyPages(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range []string{performancePage, storesPage, benchPage} {
		text, err := os.ReadFile(filepath.Join("..", name))
		servertest.Check(t, err)
		servertest.Check(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755))
		servertest.Check(t, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return dir
}

func TestYardsticksCompareTheSameRound(t *testing.T) {
	var r results
	r.add("etcd/serial", "Holdfast", "rate", 10, 40, 30)
	r.add("etcd/serial", "concurrency.Mutex", "rate", 20, 50, 10)
	table := yardsticksSection(&r, storeSuite().benchmarks)
	for _, want := range []string{"| etcd | 1 goroutine | concurrency.Mutex | 0.8 |", "| MySQL | 1 goroutine | bare MySQL | – |"} {
		if !strings.Contains(table, want) {
			t.Errorf("no row %s in:\n%s", want, table)
		}
	}
}

func TestPublishMergedResults(t *testing.T) {
	dir := copyPages(t)
	var first, loaded, second results
	first.add("redis-0.25ms/serial", "Holdfast", "p50", 200)
	first.add("redis-0.25ms/serial", "redsync", "p50", 111)
	first.add("redis-0.25ms/contended", "redsync", "rate", 22_222)
	second.add("redis-0.25ms/ping", "PING", "p50", 612)
	second.add("redis-0.25ms/contended", "Holdfast", "rate", 33_333)
	servertest.Check(t, first.save(filepath.Join(dir, "first")))
	servertest.Check(t, loaded.load(filepath.Join(dir, "first")))
	second.merge(loaded)
	servertest.Check(t, storeSuite().publish(dir, &second))
	servertest.Check(t, librarySuite(fullSizes).publish(dir, &second))

	table, err := page.Section(filepath.Join(dir, performancePage), "libraries")
	servertest.Check(t, err)
	if !strings.Contains(table, "| 0.555 |") || !strings.Contains(table, "33,333") || strings.Contains(table, "22,222") {
		t.Errorf("want the first run of serial and only the second of contended:%s", table)
	}
	if want := "0.25 ms of delay each way (round trip: 0.61 ms)"; !strings.Contains(table, want) {
		t.Errorf("no %q in:%s", want, table)
	}
	if chart, err := os.ReadFile(filepath.Join(dir, performanceChart)); err != nil || string(chart) != page.Chart(table) {
		t.Errorf("the chart was not drawn from the table: %v", err)
	}
}

func TestColdBuildRunsOnlyOnRequest(t *testing.T) {
	for run, want := range map[string]bool{"": false, "sqlite": false, "go/build": true} {
		p, err := newPlan(options{run: run})
		servertest.Check(t, err)
		if got := slices.ContainsFunc(p.selected, func(b benchmark) bool { return b.name == coldBuild.name }); got != want {
			t.Errorf("-run %q selects the build: %v, want %v", run, got, want)
		}
	}
}

func TestEachPeerTargetHasABenchmark(t *testing.T) {
	for id := range peerTargets {
		if !slices.ContainsFunc(peerBenchmarks(), func(b benchmark) bool { return b.id() == id && len(b.targets) > 0 }) {
			t.Errorf("no benchmark has the targets of %s", id)
		}
	}
}

func TestInvalidFlags(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nothing must be measured if a check is missing
	for args, want := range map[string]string{
		"-stores mysql":                 "unexpected argument",
		"-run serial,oracle":            `unknown benchmark "oracle"`,
		"-run sqlite -without Redisson": "unknown contestant",
		"-rounds -1":                    "must be positive",
		"-run serial -into ..":          "add -merge",
		"-merge go.mod":                 "add -run",
		"-run serial -merge go.mod":     "has no results",
		"-into sql":                     "no such file",
	} {
		if err := bench(ctx, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
