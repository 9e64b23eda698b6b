package workloads

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
)

// Results are the measurements of a run, as -json writes them.
type Results struct {
	Runs    []string // the time and the command; several after -merge
	Servers []string // with their versions
	Rows    Rows
}

// A Row is one round of one contestant.
type Row struct {
	Benchmark, Contestant string
	Round                 int
	Load                  float64 // the one-minute load average
	Values                Values
	Problem               string `json:",omitempty"`
}

// Rows is a list of rounds.
type Rows []Row

func (r *Results) addVersion(server string) {
	if server != "" && !slices.Contains(r.Servers, server) {
		r.Servers = append(r.Servers, server)
	}
}

// Has reports whether a benchmark has run.
func (r *Results) Has(benchmark string) bool {
	return slices.ContainsFunc(r.Rows, func(x Row) bool { return x.Benchmark == benchmark })
}

// Rounds returns one contestant's rows in a benchmark.
func (r *Results) Rounds(benchmark, contestant string) Rows {
	return slices.DeleteFunc(slices.Clone(r.Rows), func(x Row) bool { return x.Benchmark != benchmark || x.Contestant != contestant })
}

// Values returns one column's figure from each round that has it.
func (rs Rows) Values(key string) (all []float64) {
	for _, r := range rs {
		if v, ok := r.Values[key]; ok {
			all = append(all, v)
		}
	}
	return all
}

// Ratios divides each value by the yardstick's in the same round.
func (rs Rows) Ratios(yardstick Rows, key string) (all []float64) {
	for _, r := range rs {
		for _, y := range yardstick {
			if v, ok := r.Values[key]; ok && y.Round == r.Round && y.Values[key] > 0 {
				all = append(all, v/y.Values[key])
			}
		}
	}
	return all
}

// Merge adds the benchmarks that r lacks. It takes them whole, so no ratio spans two runs.
func (r *Results) Merge(earlier Results) {
	r.Rows = append(slices.DeleteFunc(earlier.Rows, func(x Row) bool { return r.Has(x.Benchmark) }), r.Rows...)
	r.Runs = append(earlier.Runs, r.Runs...)
	for _, server := range earlier.Servers {
		r.addVersion(server)
	}
}

// Save writes the results as JSON.
func (r *Results) Save(file string) error {
	b, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(b, '\n'), 0o644)
}

// Load reads a file that Save has written.
func (r *Results) Load(file string) error {
	b, err := os.ReadFile(file)
	if err == nil && json.Unmarshal(b, r) != nil {
		err = fmt.Errorf("%s has no results; name a file that -json wrote", file)
	}
	return err
}

// Failure returns the problems of all rows. It exempts rueidislock, which sometimes misses
// a release, as long as one of its rounds succeeded.
func (r *Results) Failure() (err error) {
	for _, x := range r.Rows {
		exempt := x.Contestant == "rueidislock" && slices.ContainsFunc(r.Rounds(x.Benchmark, x.Contestant), func(y Row) bool { return y.Problem == "" })
		if x.Problem != "" && !exempt {
			err = errors.Join(err, fmt.Errorf("%s, %s, round %d: %s", x.Benchmark, x.Contestant, x.Round, x.Problem))
		}
	}
	return err
}

// Median returns the middle of the figures.
func Median(all []float64) float64 {
	all = slices.Sorted(slices.Values(all))
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}
