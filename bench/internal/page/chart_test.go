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
	table, err := Section(docs+"performance.md", "libraries")
	if err == nil && *update {
		err = os.WriteFile(docs+"performance.svg", []byte(Chart(table)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	chart, err := os.ReadFile(docs + "performance.svg")
	if err != nil {
		t.Fatal(err)
	}
	if string(chart) != Chart(table) {
		t.Error("performance.svg differs from the table in performance.md; run this test with -update")
	}
}

func TestChartBars(t *testing.T) {
	chart := Chart("| Far away | Holdfast | absent | a<b |\n| --- | --- | --- | --- |\n| Rate (locks/s) | 1,000 | – | 200 |\n")
	for _, want := range []string{">Far away<", "locks/s, higher is better", `width="205"`, `width="41"`, ">1,000<", "a&lt;b"} {
		if !strings.Contains(chart, want) {
			t.Errorf("no %s in:\n%s", want, chart)
		}
	}
	if strings.Contains(chart, "absent") {
		t.Error("a cell without a number has a bar")
	}
}
