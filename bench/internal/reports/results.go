package reports

import (
	"fmt"
	"io"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// A Report presents results as tables and verdicts.
type Report struct{ *workloads.Results }

// Print writes all figures and verdicts.
func (r Report) Print(out io.Writer, benchmarks []workloads.Benchmark) {
	for _, b := range benchmarks {
		if r.Has(b.ID()) {
			fmt.Fprintf(out, "%s: %s\n%s\n", b.ID(), b.Title, r.details(b).plain())
		}
	}
	if t := r.targets(benchmarks); len(t) > 1 {
		fmt.Fprint(out, t.plain())
	}
}

// details returns all figures of a benchmark, with a column for each contestant.
func (r Report) details(b workloads.Benchmark) table {
	t := table{append([]string{""}, contestants.NamesOf(b.Contestants)...)}
	for _, c := range b.Columns {
		line := []string{c.Title}
		for _, name := range contestants.NamesOf(b.Contestants) {
			line = append(line, summary(r.Rounds(b.ID(), name).Values(c.Key)))
		}
		t = append(t, line)
	}
	return t
}
