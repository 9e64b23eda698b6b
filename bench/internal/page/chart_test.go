package page

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "redraw the chart from the table")

func TestChartMatchesTable(t *testing.T) {
	const docs = "../../../docs/reference/"
	want, err := ChartOf(docs + "performance.md")
	if err == nil && *update {
		err = os.WriteFile(docs+"performance.svg", []byte(want), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	chart, err := os.ReadFile(docs + "performance.svg")
	if err != nil {
		t.Fatal(err)
	}
	if string(chart) != want {
		t.Error("performance.svg differs from the tables in performance.md; run this test with -update")
	}
}

func TestChartShowsOnlyRealWork(t *testing.T) {
	chart, err := ChartOf("../../../docs/reference/performance.md")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"Held for 1 ms<": true, "Held for 20 ms<": true, "GET and a SET<": true, "64 goroutines": true, "µs": false} {
		if got := strings.Contains(chart, text); got != want {
			t.Errorf("the chart has %q: %v, want %v", text, got, want)
		}
	}
}

func TestChartBars(t *testing.T) {
	chart := chart("| Far away | Holdfast | absent | a<b |\n| --- | --- | --- | --- |\n| Rate (locks/s) | 1,000 | – | 200 |\n")
	for _, want := range []string{">Far away<", "locks/s, higher is better", `width="205"`, `width="41"`, ">1,000<", "a&lt;b"} {
		if !strings.Contains(chart, want) {
			t.Errorf("no %s in:\n%s", want, chart)
		}
	}
	if strings.Contains(chart, "absent") {
		t.Error("a cell without a number has a bar")
	}
}
