package main

import (
	"slices"
	"strings"
)

// A target bounds a column's median, or with yardsticks, its ratio to the best of them.
type target struct {
	key        string
	relation   string // "" for a figure that is only shown
	bound      float64
	yardsticks []string
	subject    int // an index of benchmark.contestants
}

func atMost(key string, bound float64, yardsticks ...string) target {
	return target{key: key, relation: "≤", bound: bound, yardsticks: yardsticks}
}

func below(key string, bound float64, yardsticks ...string) target {
	return target{key: key, relation: "<", bound: bound, yardsticks: yardsticks}
}

func atLeast(key string, bound float64, yardsticks ...string) target {
	return target{key: key, relation: "≥", bound: bound, yardsticks: yardsticks}
}

// shown reports a ratio without judging it.
func shown(key string, yardsticks ...string) target { return target{key: key, yardsticks: yardsticks} }

func (t target) of(subject int) target {
	t.subject = subject
	return t
}

func (t target) holds(v, bound float64) bool {
	switch t.relation {
	case "≥":
		return v >= bound
	case "<":
		return v < bound
	}
	return v <= bound
}

// targets returns the verdicts on the benchmarks that ran.
func (r *results) targets(benchmarks []benchmark) table {
	all := table{{"Benchmark", "Measure", "Result", "Target", "Met"}}
	for _, b := range benchmarks {
		for _, t := range b.targets {
			if r.has(b.id()) {
				all = append(all, r.judge(b, t))
			}
		}
	}
	return all
}

// judge returns a line of the table of targets.
func (r *results) judge(b benchmark, t target) []string {
	subject, name := b.contestants[t.subject], "`"+b.id()+"`"
	if subject.size > 0 {
		name += ", " + subject.name
	}
	own := r.rounds(b.id(), subject.name)
	measure := b.columns[slices.IndexFunc(b.columns, func(c column) bool { return c.key == t.key })].title
	figures := own.values(t.key)
	best, missing := r.best(b, t)
	if len(t.yardsticks) > 0 {
		measure, _, _ = strings.Cut(measure, ", ") // a ratio has no unit
		measure, figures = measure+" ÷ "+best, own.ratios(r.rounds(b.id(), best), t.key)
	}
	bound, met := t.relation+" "+formatNumber(t.bound), "yes"
	switch {
	case t.relation == "":
		bound, met = noValue, noValue
	case slices.ContainsFunc(own, func(r row) bool { return r.Problem != "" }):
		met = "**failed**"
	case len(figures) == 0:
		met = "not measured"
	case !t.holds(median(figures), t.bound):
		met = "**no**"
	case len(missing) > 0:
		met = "yes, without " + strings.Join(missing, ", ")
	}
	return []string{name, measure, summary(figures), bound, met}
}

// best returns the yardstick with the best median, and those that have no result.
func (r *results) best(b benchmark, t target) (best string, missing []string) {
	var record float64
	for _, name := range t.yardsticks {
		if all := r.rounds(b.id(), name).values(t.key); len(all) == 0 {
			missing = append(missing, name)
		} else if best == "" || t.holds(median(all), record) {
			best, record = name, median(all)
		}
	}
	if best == "" && len(missing) > 0 {
		best = missing[0]
	}
	return best, missing
}
