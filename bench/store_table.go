package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// comparison returns the table that compares the stores with each other.
func (r *storeRun) comparison() table {
	columns := []struct {
		title, workload, key string
		divisor              float64
	}{
		{"Latency, ms", "serial", "p50", 1e3},
		{"99th percentile, ms", "serial", "p99", 1e3},
		{"Throughput, locks/s", "parallel", "rate", 1},
		{"Hand-off, ms", "handoff", "called50", 1e3},
		{fmt.Sprintf("Take-over with a TTL of %g s, ms", takeOverTTL.Seconds()), "takeover", "p50", 1e3},
	}
	t := table{cells: [][]string{{"Store"}}}
	for _, c := range columns {
		t.cells[0] = append(t.cells[0], c.title)
	}
	for _, s := range r.stores {
		line := []string{s.title}
		for _, c := range columns {
			cell := "–"
			if all := valuesOf(rowsOf(r.rows, c.workload, s.name), c.key); len(all) > 0 {
				cell = formatNumber(median(all) / c.divisor)
			}
			line = append(line, cell)
		}
		t.cells = append(t.cells, line)
	}
	return t
}

// targets returns the table that compares each store with its targets.
func (r *storeRun) targets() table {
	t := table{cells: [][]string{{"Store", "Workload", "Measure", "Result", "Target", "Met"}}}
	for _, s := range r.stores {
		for _, w := range r.workloads {
			add := func(measure string, results []float64, target string, met bool) {
				t.cells = append(t.cells, []string{s.title, w.title, measure, summary(results), target, yesNo(met)})
			}
			own := rowsOf(r.rows, w.name, s.name)
			for _, b := range s.baselines {
				if all := ratios(own, rowsOf(r.rows, w.name, b.name), "rate"); b.runs(w.name) && len(all) > 0 {
					add("rate ÷ "+b.description, all, "≥ "+formatNumber(b.target), median(all) >= b.target)
				}
			}
			for _, c := range w.columns {
				if all, limit := valuesOf(own, c.key), w.limits[c.key]; limit > 0 && len(all) > 0 {
					add(c.title, all, "≤ "+formatNumber(limit), median(all) <= limit)
				}
			}
		}
	}
	return t
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// details returns all figures of a workload.
func (r *storeRun) details(w workload) table {
	t := table{title: w.name + ": " + w.title, cells: [][]string{{""}}}
	for _, c := range w.columns {
		t.cells[0] = append(t.cells[0], c.title)
	}
	for _, e := range r.entrants(w) {
		line := []string{e.name}
		for _, c := range w.columns {
			line = append(line, summary(valuesOf(rowsOf(r.rows, w.name, e.name), c.key)))
		}
		t.cells = append(t.cells, line)
	}
	return t
}

// failure returns the problems of all trials.
func (r *storeRun) failure() (err error) {
	for _, row := range r.rows {
		if row.Problem != "" {
			err = errors.Join(err, fmt.Errorf("%s, %s, round %d: %s", row.Contestant, row.Workload, row.Round, row.Problem))
		}
	}
	return err
}

// environment describes the command, hardware and versions of the run.
func (r *storeRun) environment(sync time.Duration) string {
	var servers []string
	for _, s := range r.stores {
		if v := r.servers[s.name].version; v != "" && !slices.Contains(servers, v) {
			servers = append(servers, v)
		}
	}
	return fmt.Sprintf("%s\n\n%s. A synced write takes %v. Load average, this run included: %s.\n\nVersions: %s.\n\n",
		describeRun(r.began, r.rounds, r.sizes.For), machine(), sync.Round(time.Microsecond), summary(loads(r.rows)),
		strings.Join(append(servers, versions("pgx", "mysql", "zk", "etcd/client/v3")...), ", "))
}
