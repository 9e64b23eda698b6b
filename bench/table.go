package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// table summarizes the measurements of one workload.
type table struct {
	title    string
	cells    [][]string // the first row is the header
	problems []string
}

// tabulate summarizes each contestant's rounds. The ratio compares each round with the
// baseline in the same round.
func tabulate(w workload, peers []contestant, rows []row) table {
	t := table{title: w.name + ": " + w.title, cells: [][]string{{""}}}
	for i, c := range w.columns {
		t.cells[0] = append(t.cells[0], c.title)
		if i == 0 {
			t.cells[0] = append(t.cells[0], "÷ "+w.baseline)
		}
	}
	for _, p := range peers {
		own := rowsOf(rows, w.name, p.name)
		if len(own) == 0 {
			continue
		}
		line := []string{p.name}
		for i, c := range w.columns {
			line = append(line, summary(valuesOf(own, c.key)))
			if i == 0 {
				line = append(line, summary(ratios(own, rowsOf(rows, w.name, w.baseline), w.ratio)))
			}
		}
		t.cells = append(t.cells, line)
		t.problems = append(t.problems, problems(own)...)
	}
	return t
}

func rowsOf(rows []row, workload, contestant string) []row {
	var own []row
	for _, r := range rows {
		if r.Workload == workload && r.Contestant == contestant {
			own = append(own, r)
		}
	}
	return own
}

func valuesOf(rows []row, key string) []float64 {
	var all []float64
	for _, r := range rows {
		if v, ok := r.Values[key]; ok {
			all = append(all, v)
		}
	}
	return all
}

func ratios(rows, baselines []row, key string) []float64 {
	var all []float64
	for _, r := range rows {
		for _, y := range baselines {
			v, ok := r.Values[key]
			if base := y.Values[key]; ok && y.Round == r.Round && base > 0 {
				all = append(all, v/base)
			}
		}
	}
	return all
}

func problems(rows []row) []string {
	count := map[string]int{}
	var order []string
	for _, r := range rows {
		if r.Problem == "" {
			continue
		}
		if count[r.Problem]++; count[r.Problem] == 1 {
			order = append(order, r.Problem)
		}
	}
	for i, p := range order {
		order[i] = fmt.Sprintf("%s, in %d of %d rounds: %s", rows[0].Contestant, count[p], len(rows), p)
	}
	return order
}

// summary formats the median, and the range unless its ends print the same.
func summary(all []float64) string {
	if len(all) == 0 {
		return "–"
	}
	least, most := formatNumber(slices.Min(all)), formatNumber(slices.Max(all))
	if least == most {
		return least
	}
	return fmt.Sprintf("%s [%s–%s]", formatNumber(median(all)), least, most)
}

func median(all []float64) float64 {
	all = slices.Sorted(slices.Values(all))
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}

// formatNumber formats v with three significant digits, or as an integer from 100 up.
func formatNumber(v float64) string {
	if math.Abs(v) >= 100 || v == math.Trunc(v) {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

func (t table) plain(out io.Writer) {
	fmt.Fprintf(out, "%s\n", t.title)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, line := range t.cells {
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	w.Flush()
	for _, p := range t.problems {
		fmt.Fprintln(out, p)
	}
	fmt.Fprintln(out)
}

func (t table) markdown(out io.Writer) {
	if t.title != "" {
		fmt.Fprintf(out, "### %s\n\n", t.title)
	}
	for i, line := range t.cells {
		fmt.Fprintf(out, "| %s |\n", strings.Join(line, " | "))
		if i == 0 {
			fmt.Fprintf(out, "|%s\n", strings.Repeat(" --- |", len(line)))
		}
	}
	fmt.Fprintln(out)
	for _, p := range t.problems {
		fmt.Fprintf(out, "* %s\n", p)
	}
	if len(t.problems) > 0 {
		fmt.Fprintln(out)
	}
}
