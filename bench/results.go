package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// results are the measurements of a run, as -json writes them.
type results struct {
	Runs    []string // the time and the command; several after -merge
	Servers []string // with their versions
	Rows    rows
}

// A row is one round of one contestant.
type row struct {
	Benchmark, Contestant string
	Round                 int
	Load                  float64 // the one-minute load average
	Values                values
	Problem               string `json:",omitempty"`
}

type rows []row

func (r *results) addVersion(server string) {
	if server != "" && !slices.Contains(r.Servers, server) {
		r.Servers = append(r.Servers, server)
	}
}

func (r *results) has(benchmark string) bool {
	return slices.ContainsFunc(r.Rows, func(x row) bool { return x.Benchmark == benchmark })
}

func (r *results) rounds(benchmark, contestant string) rows {
	return slices.DeleteFunc(slices.Clone(r.Rows), func(x row) bool { return x.Benchmark != benchmark || x.Contestant != contestant })
}

func (rs rows) values(key string) (all []float64) {
	for _, r := range rs {
		if v, ok := r.Values[key]; ok {
			all = append(all, v)
		}
	}
	return all
}

// ratios divides each value by the yardstick's in the same round.
func (rs rows) ratios(yardstick rows, key string) (all []float64) {
	for _, r := range rs {
		for _, y := range yardstick {
			if v, ok := r.Values[key]; ok && y.Round == r.Round && y.Values[key] > 0 {
				all = append(all, v/y.Values[key])
			}
		}
	}
	return all
}

// merge adds the benchmarks that r lacks. It takes them whole, so no ratio spans two runs.
func (r *results) merge(earlier results) {
	r.Rows = append(slices.DeleteFunc(earlier.Rows, func(x row) bool { return r.has(x.Benchmark) }), r.Rows...)
	r.Runs = append(earlier.Runs, r.Runs...)
	for _, server := range earlier.Servers {
		r.addVersion(server)
	}
}

func (r *results) save(file string) error {
	b, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(b, '\n'), 0o644)
}

func (r *results) load(file string) error {
	b, err := os.ReadFile(file)
	if err == nil && json.Unmarshal(b, r) != nil {
		err = fmt.Errorf("%s has no results; name a file that -json wrote", file)
	}
	return err
}

// failure returns the problems of all rows. It excuses rueidislock, which sometimes misses
// a release, as long as one of its rounds succeeded.
func (r *results) failure() (err error) {
	for _, x := range r.Rows {
		excused := x.Contestant == "rueidislock" && slices.ContainsFunc(r.rounds(x.Benchmark, x.Contestant), func(y row) bool { return y.Problem == "" })
		if x.Problem != "" && !excused {
			err = errors.Join(err, fmt.Errorf("%s, %s, round %d: %s", x.Benchmark, x.Contestant, x.Round, x.Problem))
		}
	}
	return err
}

// print writes all figures and verdicts.
func (r *results) print(out io.Writer, benchmarks []benchmark) {
	for _, b := range benchmarks {
		if r.has(b.id()) {
			fmt.Fprintf(out, "%s: %s\n%s\n", b.id(), b.title, r.details(b).plain())
		}
	}
	if t := r.targets(benchmarks); len(t) > 1 {
		fmt.Fprint(out, t.plain())
	}
}

// details returns all figures of a benchmark, with a column for each contestant.
func (r *results) details(b benchmark) table {
	t := table{append([]string{""}, namesOf(b.contestants)...)}
	for _, c := range b.columns {
		line := []string{c.title}
		for _, name := range namesOf(b.contestants) {
			line = append(line, summary(r.rounds(b.id(), name).values(c.key)))
		}
		t = append(t, line)
	}
	return t
}
