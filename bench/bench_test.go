package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestMain(m *testing.M) {
	if task := os.Getenv(taskVariable); task != "" {
		if err := runTask(context.Background(), task, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func serverFor(t *testing.T) *server {
	t.Helper()
	testutil.NeedCommand(t, "redis-server")
	s, err := startServer()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.stop)
	return s
}

// TestWorkloads runs scaled-down workloads for Holdfast and the baselines, and checks
// the results that do not depend on the machine.
func TestWorkloads(t *testing.T) {
	testutil.NeedCommand(t, "redis-server")
	p := plan{
		workloads: workloads(), rounds: 1, progress: t.Output(),
		sizes: sizes{
			For: 200 * time.Millisecond, Cycles: 300, // enough to make background requests negligible
			Held: 200, Lease: 6 * time.Second, Waiters: 20, Grace: 20 * time.Second,
		},
	}
	for _, c := range contestants() {
		if strings.HasPrefix(c.name, "bare") || strings.HasPrefix(c.name, "holdfast") {
			p.peers = append(p.peers, c)
		}
	}
	rows, err := p.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range p.workloads {
		for _, c := range p.peers {
			if c.runs(w.name) {
				checkRow(t, w, rowsOf(rows, w.name, c.name))
			}
		}
	}
}

func checkRow(t *testing.T, w workload, rows []row) {
	t.Helper()
	if len(rows) != 1 || rows[0].Problem != "" {
		t.Fatalf("%s: rows %+v, want one without a problem", w.name, rows)
	}
	r := rows[0]
	for _, c := range w.columns {
		if _, ok := r.Values[c.key]; !ok {
			t.Errorf("%s %s: no value for %q", r.Workload, r.Contestant, c.title)
		}
	}
	for _, l := range limits[w.name] {
		if v := r.Values[l.key]; v < l.least || v > l.most {
			t.Errorf("%s %s: %s is %v, want %v to %v", r.Workload, r.Contestant, l.key, v, l.least, l.most)
		}
	}
}

// limits are machine-independent bounds: two requests per cycle, no goroutine or
// request per held lock, and almost no requests from waiters.
var limits = map[string][]struct {
	key         string
	least, most float64
}{
	"W1": {{"sent", 2, 2.1}, {"stuck", 0, 0}},
	"W2": {{"sent", 2, 2.1}, {"stuck", 0, 0}},
	"W4": {{"samples", 1, 1e6}, {"stuck", 0, 0}},
	"W5": {{"lost", 0, 0}, {"stuck", 0, 0}, {"goroutines", -20, 50}, {"sent", 0, 100}},
	"W6": {{"overlaps", 0, 0}, {"stuck", 0, 0}, {"sent", 0, 100}, {"connections", 1, 15}},
	"W7": {{"sent", 1.5, 3}, {"stuck", 0, 0}},
	"W8": {{"sent", 1.5, 3}, {"stuck", 0, 0}},
	"W9": {{"sent", 1.5, 3}, {"stuck", 0, 0}},

	"W10": {{"sent", 1.5, 3}, {"stuck", 0, 0}},
}

// TestTable checks medians, ranges and per-round ratios.
func TestTable(t *testing.T) {
	w := workload{name: "W", title: "t", baseline: "a", ratio: "x", columns: []column{{"x", "X"}, {"y", "Y"}}}
	one := func(name string, round int, x float64) row {
		return row{Workload: "W", Contestant: name, Round: round, Values: values{"x": x}}
	}
	rows := []row{one("a", 1, 100), one("b", 1, 50), one("a", 2, 10), one("b", 2, 10), one("a", 3, 1000), one("b", 3, 250)}
	rows[1].Problem = "slow"
	var out strings.Builder
	tabulate(w, []contestant{{name: "a"}, {name: "b"}, {name: "c"}}, rows).markdown(&out)
	const want = `### W: t

|  | X | ÷ a | Y |
| --- | --- | --- | --- |
| a | 100 [10–1000] | 1 | – |
| b | 50 [10–250] | 0.5 [0.25–1] | – |

* b, in 1 of 3 rounds: slow

`
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", out.String(), want)
	}
}
