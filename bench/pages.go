package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/bench/internal/page"
)

// The files that -into rewrites, from the repository's root.
const (
	performancePage  = "docs/reference/performance.md"
	performanceChart = "docs/reference/performance.svg"
	storesPage       = "docs/stores/README.md"
	benchPage        = "bench/README.md"
)

// A section is a part of the docs that -into rewrites.
type section struct {
	page, name string
	render     func(*results, []benchmark) string
	chart      string // the file of the chart that is drawn from it, if any
}

func (s suite) checkPages(dir string) error {
	for _, sec := range s.sections {
		if _, err := page.Section(filepath.Join(dir, sec.page), sec.name); err != nil {
			return err
		}
	}
	return nil
}

func (s suite) publish(dir string, r *results) (err error) {
	for _, sec := range s.sections {
		text := sec.render(r, s.benchmarks)
		err = errors.Join(err, page.Replace(filepath.Join(dir, sec.page), sec.name, text))
		if sec.chart != "" {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, sec.chart), []byte(page.Chart(text)), 0o644))
		}
	}
	return err
}

// cell formats a median in units of the given size.
func (r *results) cell(benchmark, contestant, key string, unit float64) string {
	if all := r.rounds(benchmark, contestant).values(key); len(all) > 0 {
		return formatNumber(median(all) / unit)
	}
	return noValue
}

// ratioCell formats the ratio of two contestants' medians. It stands in for a figure that
// storesPage gives from another run, so that the docs do not have two figures for one thing.
func (r *results) ratioCell(benchmark, contestant, yardstick, key string) string {
	own, other := r.rounds(benchmark, contestant).values(key), r.rounds(benchmark, yardstick).values(key)
	if len(own) == 0 || len(other) == 0 {
		return noValue
	}
	twoDigits := strconv.FormatFloat(median(own)/median(other), 'g', 2, 64)
	return formatNumber(number(twoDigits))
}

func withID(benchmarks []benchmark, id string) benchmark {
	return benchmarks[slices.IndexFunc(benchmarks, func(b benchmark) bool { return b.id() == id })]
}

// pairedCell formats the median ratio of two contestants' figures in the same round.
func (r *results) pairedCell(benchmark, contestant, yardstick, key string) string {
	if all := r.rounds(benchmark, contestant).ratios(r.rounds(benchmark, yardstick), key); len(all) > 0 {
		return formatNumber(median(all))
	}
	return noValue
}

// libraryRows are the same on every network, whichever library wins them.
var libraryRows = []struct {
	title, workload, key string
	relative             bool
}{
	{"Lock and unlock, 1 goroutine (relative time)", "serial", "p50", true},
	{"64 goroutines, distinct names (relative cycles/s)", "parallel", "rate", true},
	{"512 goroutines, distinct names (relative cycles/s)", "crowd", "rate", true},
	{"16 callers at random times, median (relative time)", "random", "p50", true},
	{"16 callers at random times, p99 (relative time)", "random", "p99", true},
	{"Hand-off to another process (relative time)", "handoff", "p50", true},
	{"One name, 2 × 16 goroutines (grants/s)", "contended", "rate", false},
	{"One name, p99 wait (ms)", "contended", "p99", false},
	{"One name, longest wait (ms)", "contended", "longest", false},
}

func librariesSection(s store) func(*results, []benchmark) string {
	return func(r *results, benchmarks []benchmark) string {
		names := namesOf(withID(benchmarks, s.name+"/contended").contestants)
		t := table{append([]string{r.network(s)}, names...)}
		for _, l := range libraryRows {
			line, id := []string{l.title}, s.name+"/"+l.workload
			for _, name := range names {
				if l.relative {
					line = append(line, r.pairedCell(id, name, "Holdfast", l.key))
				} else {
					line = append(line, r.cell(id, name, l.key, 1))
				}
			}
			t = append(t, line)
		}
		return t.markdown()
	}
}

// network describes the way to a Redis server, with its measured round trip.
func (r *results) network(s store) string {
	text := s.title
	if s.delay == 0 {
		text += " on loopback"
	}
	if all := r.rounds(s.name+"/ping", "PING").values("p50"); len(all) > 0 {
		text += fmt.Sprintf(" (round trip: %.2f ms)", median(all)/1e3)
	}
	return text
}

func targetsSection(r *results, benchmarks []benchmark) string {
	text := r.targets(benchmarks).markdown() + "\n" + r.environment()
	var failed []string
	for _, x := range r.Rows {
		if x.Problem != "" {
			failed = append(failed, fmt.Sprintf("%s in round %d of `%s`", x.Contestant, x.Round, x.Benchmark))
		}
	}
	if len(failed) > 0 {
		text += "\nFailed: " + strings.Join(failed, ", ") + ".\n"
	}
	return text
}

func sharedSection(r *results, _ []benchmark) string {
	t := table{{"Workload", "Holdfast, cycles/s", "Redisson, cycles/s"}}
	for _, b := range sharedBenchmarks() {
		if b.contestants[1].name != redisson {
			continue
		}
		t = append(t, []string{b.title, r.cell(b.id(), "Holdfast", "rate", 1), r.cell(b.id(), redisson, "rate", 1)})
	}
	return t.markdown()
}

func renewalSection(r *results, benchmarks []benchmark) string {
	return r.details(withID(benchmarks, "redis/renewal")).markdown()
}

func quorumSection(r *results, _ []benchmark) string {
	t := table{{"Servers", "Workload", "Holdfast's rate ÷ redsync's"}}
	for _, b := range quorumBenchmarks() {
		t = append(t, []string{b.store.title, b.title, r.ratioCell(b.id(), "Holdfast", "redsync", "rate")})
	}
	return t.markdown()
}

// yardsticksSection compares each store with the usual way to lock on its server.
func yardsticksSection(r *results, benchmarks []benchmark) string {
	t := table{{"Store", "Workload", "Yardstick", "Holdfast's rate ÷ its rate"}}
	for _, b := range benchmarks {
		for _, c := range b.contestants[1:] {
			if c.store == nil {
				t = append(t, []string{b.store.title, b.title, c.name, r.pairedCell(b.id(), "Holdfast", c.name, "rate")})
			}
		}
	}
	return t.markdown()
}

func storesSection(r *results, _ []benchmark) string {
	t := table{{
		"Store", "Latency, ms", "99th percentile, ms", "Throughput, locks/s", "Hand-off, ms",
		fmt.Sprintf("Take-over with a TTL of %g s, ms", takeOverTTL.Seconds()),
	}}
	for _, s := range comparedStores {
		cell := func(workload, key string, unit float64) string {
			return r.cell(s.name+"/"+workload, "Holdfast", key, unit)
		}
		t = append(t, []string{
			s.title, cell("serial", "p50", 1e3), cell("serial", "p99", 1e3), cell("parallel", "rate", 1),
			cell("handoff", "p50", 1e3), cell("takeover", "p50", 1e3),
		})
	}
	return t.markdown()
}
