package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/page"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func (r Report) add(benchmark, contestant, key string, rounds ...float64) {
	for i, v := range rounds {
		r.Rows = append(r.Rows, workloads.Row{Benchmark: benchmark, Contestant: contestant, Round: i + 1, Values: workloads.Values{key: v}})
	}
}

func TestVerdicts(t *testing.T) {
	b := workloads.Benchmark{Store: workloads.RedisStore, Workload: workloads.Serial, Contestants: contestants.Libraries("own", "broken", "absent")}
	r := Report{new(workloads.Results)}
	r.add(b.ID(), "own", "p50", 10, 40, 30)
	r.add(b.ID(), "low", "p50", 20, 20, 30)
	r.add(b.ID(), "high", "p50", 5, 80, 60)
	r.add(b.ID(), "broken", "p50", 1)
	r.Rows = append(r.Rows, workloads.Row{Benchmark: b.ID(), Contestant: "broken", Round: 2, Problem: "stuck"})
	for want, target := range map[string]workloads.Target{
		"median cycle ÷ low|1 [0.5–2]|≤ 1|yes":                 workloads.AtMost("p50", 1, "high", "low"),
		"median cycle ÷ low|1 [0.5–2]|< 1|**no**":              workloads.Below("p50", 1, "low", "high"),
		"median cycle ÷ high|0.5 [0.5–2]|≥ 1|**no**":           workloads.AtLeast("p50", 1, "high", "low"),
		"median cycle ÷ low|1 [0.5–2]|≤ 1|yes, without absent": workloads.AtMost("p50", 1, "low", "absent"),
		"median cycle ÷ absent|–|≤ 1|not measured":             workloads.AtMost("p50", 1, "absent"),
		"median cycle, µs|30 [10–40]|≤ 1,500|yes":              workloads.AtMost("p50", 1500),
		"median cycle, µs|1|≤ 2|**failed**":                    workloads.AtMost("p50", 2).Of(1),
		"median cycle, µs|30 [10–40]|–|–":                      {Key: "p50"},
	} {
		if got := strings.Join(r.judge(b, target)[1:], "|"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// copyPages returns a directory with copies of the pages that -into rewrites.
func copyPages(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range []string{performancePage, benchPage} {
		text, err := os.ReadFile(filepath.Join("../../..", name))
		servertest.Check(t, err)
		servertest.Check(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755))
		servertest.Check(t, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return dir
}

func TestFleetTableShowsCutWaitsAndFailedCalls(t *testing.T) {
	dir, r := copyPages(t), Report{new(workloads.Results)}
	r.Rows = workloads.Rows{{Benchmark: "mysql/mutex-80-5ms", Contestant: "Holdfast", Values: workloads.Values{"rate": 12, "p99": 9000, "failed": 3}}}
	servertest.Check(t, FleetSuite().Publish(dir, r))
	table, err := page.Section(filepath.Join(dir, performancePage), "fleets")
	servertest.Check(t, err)
	if want := "| MySQL | – | – | 12 (failed calls: 3) | 9,000+ | – |"; !strings.Contains(table, want) {
		t.Errorf("no %q in:%s", want, table)
	}
}

func TestPublishMergedResults(t *testing.T) {
	dir := copyPages(t)
	var loaded workloads.Results
	first, second := Report{new(workloads.Results)}, Report{new(workloads.Results)}
	first.add("redis-0.25ms/serial", "Holdfast", "p50", 200)
	first.add("redis-0.25ms/serial", "redsync", "p50", 111)
	first.add("redis-0.25ms/sale", "redsync", "rate", 22_222)
	second.add("redis-0.25ms/ping", "PING", "p50", 612)
	second.add("redis-0.25ms/sale", "Holdfast", "rate", 33_333)
	servertest.Check(t, first.Save(filepath.Join(dir, "first")))
	servertest.Check(t, loaded.Load(filepath.Join(dir, "first")))
	second.Merge(loaded)
	servertest.Check(t, StoreSuite().Publish(dir, second))
	servertest.Check(t, SentinelSuite().Publish(dir, second))
	servertest.Check(t, LibrarySuite(workloads.FullSizes).Publish(dir, second))
	servertest.Check(t, TurnSuite().Publish(dir, second))

	libraries, err := page.Section(filepath.Join(dir, performancePage), "libraries")
	servertest.Check(t, err)
	sale, err := page.Section(filepath.Join(dir, performancePage), "sale")
	servertest.Check(t, err)
	table := libraries + sale
	if !strings.Contains(table, "| 0.555 |") || !strings.Contains(table, "33,333") || strings.Contains(table, "22,222") {
		t.Errorf("want the first run of serial and only the second of the sale:%s", table)
	}
	if want := "0.25 ms of delay each way (round trip: 0.61 ms)"; !strings.Contains(table, want) {
		t.Errorf("no %q in:%s", want, table)
	}
	if chart, err := os.ReadFile(filepath.Join(dir, performanceChart)); err != nil || !strings.Contains(string(chart), ">0.555<") || !strings.Contains(string(chart), ">33,333<") {
		t.Errorf("the chart was not drawn from the tables: %v", err)
	}
}
