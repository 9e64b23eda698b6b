package reports

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// targets returns the verdicts on the benchmarks that ran.
func (r Report) targets(benchmarks []workloads.Benchmark) table {
	all := table{{"Benchmark", "Measure", "Result", "Target", "Met"}}
	for _, b := range benchmarks {
		for _, t := range b.Targets {
			if r.Has(b.ID()) {
				all = append(all, r.judge(b, t))
			}
		}
	}
	return all
}

// judge returns a line of the table of targets.
func (r Report) judge(b workloads.Benchmark, t workloads.Target) []string {
	subject, name := b.Contestants[t.Subject], "`"+b.ID()+"`"
	if subject.Size > 0 {
		name += ", " + subject.Name
	}
	own := r.Rounds(b.ID(), subject.Name)
	measure := b.Columns[slices.IndexFunc(b.Columns, func(c workloads.Column) bool { return c.Key == t.Key })].Title
	figures := own.Values(t.Key)
	best, missing := r.best(b, t)
	if len(t.Yardsticks) > 0 {
		measure, _, _ = strings.Cut(measure, ", ") // a ratio has no unit
		measure, figures = measure+" ÷ "+best, own.Ratios(r.Rounds(b.ID(), best), t.Key)
	}
	bound, met := t.Relation+" "+formatNumber(t.Bound), "yes"
	switch {
	case t.Relation == "":
		bound, met = noValue, noValue
	case slices.ContainsFunc(own, func(r workloads.Row) bool { return r.Problem != "" }):
		met = "**failed**"
	case len(figures) == 0:
		met = "not measured"
	case !t.Holds(workloads.Median(figures), t.Bound):
		met = "**no**"
	case len(missing) > 0:
		met = "yes, without " + strings.Join(missing, ", ")
	}
	return []string{name, measure, summary(figures), bound, met}
}

// best returns the yardstick with the best median, and those that have no result.
func (r Report) best(b workloads.Benchmark, t workloads.Target) (best string, missing []string) {
	var record float64
	for _, name := range t.Yardsticks {
		if all := r.Rounds(b.ID(), name).Values(t.Key); len(all) == 0 {
			missing = append(missing, name)
		} else if best == "" || t.Holds(workloads.Median(all), record) {
			best, record = name, workloads.Median(all)
		}
	}
	if best == "" && len(missing) > 0 {
		best = missing[0]
	}
	return best, missing
}
