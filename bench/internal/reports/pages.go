package reports

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/page"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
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
	render     func(Report, []workloads.Benchmark) string
	chart      string // the file of the chart that is drawn from it, if any
}

// CheckPages returns an error unless the repository at dir has all sections.
func (s Suite) CheckPages(dir string) error {
	for _, sec := range s.sections {
		if _, err := page.Section(filepath.Join(dir, sec.page), sec.name); err != nil {
			return err
		}
	}
	return nil
}

// Publish rewrites the sections in the repository at dir.
func (s Suite) Publish(dir string, r Report) (err error) {
	for _, sec := range s.sections {
		text := sec.render(r, s.Benchmarks)
		err = errors.Join(err, page.Replace(filepath.Join(dir, sec.page), sec.name, text))
		if sec.chart != "" {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, sec.chart), []byte(page.Chart(text)), 0o644))
		}
	}
	return err
}

// cell formats a median in units of the given size.
func (r Report) cell(benchmark, contestant, key string, unit float64) string {
	if all := r.Rounds(benchmark, contestant).Values(key); len(all) > 0 {
		return formatNumber(workloads.Median(all) / unit)
	}
	return noValue
}

func withID(benchmarks []workloads.Benchmark, id string) workloads.Benchmark {
	return benchmarks[slices.IndexFunc(benchmarks, func(b workloads.Benchmark) bool { return b.ID() == id })]
}

// pairedCell formats the median ratio of two contestants' figures in the same round.
func (r Report) pairedCell(benchmark, contestant, yardstick, key string) string {
	if all := r.Rounds(benchmark, contestant).Ratios(r.Rounds(benchmark, yardstick), key); len(all) > 0 {
		return formatNumber(workloads.Median(all))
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

func librariesSection(s workloads.Store) func(Report, []workloads.Benchmark) string {
	return func(r Report, benchmarks []workloads.Benchmark) string {
		names := contestants.NamesOf(withID(benchmarks, s.Name+"/contended").Contestants)
		t := table{append([]string{r.network(s)}, names...)}
		for _, l := range libraryRows {
			line, id := []string{l.title}, s.Name+"/"+l.workload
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
func (r Report) network(s workloads.Store) string {
	text := s.Title
	if s.Delay == 0 {
		text += " on loopback"
	}
	if all := r.Rounds(s.Name+"/ping", "PING").Values("p50"); len(all) > 0 {
		text += fmt.Sprintf(" (round trip: %.2f ms)", workloads.Median(all)/1e3)
	}
	return text
}

func targetsSection(r Report, benchmarks []workloads.Benchmark) string {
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

func sharedSection(r Report, _ []workloads.Benchmark) string {
	t := table{{"Workload", "Holdfast, cycles/s", "Redisson, cycles/s"}}
	for _, b := range workloads.SharedBenchmarks() {
		if b.Contestants[1].Name != contestants.Redisson {
			continue
		}
		t = append(t, []string{b.Title, r.cell(b.ID(), "Holdfast", "rate", 1), r.cell(b.ID(), contestants.Redisson, "rate", 1)})
	}
	return t.markdown()
}

func renewalSection(r Report, benchmarks []workloads.Benchmark) string {
	return r.details(withID(benchmarks, "redis/renewal")).markdown()
}

func storesSection(r Report, _ []workloads.Benchmark) string {
	t := table{{
		"Store", "Latency, ms", "99th percentile, ms", "Throughput, locks/s", "Hand-off, ms",
		fmt.Sprintf("Take-over with a TTL of %g s, ms", workloads.TakeOverTTL.Seconds()),
	}}
	for _, s := range workloads.ComparedStores {
		cell := func(workload, key string, unit float64) string {
			return r.cell(s.Name+"/"+workload, "Holdfast", key, unit)
		}
		t = append(t, []string{
			s.Title, cell("serial", "p50", 1e3), cell("serial", "p99", 1e3), cell("parallel", "rate", 1),
			cell("handoff", "p50", 1e3), cell("takeover", "p50", 1e3),
		})
	}
	return t.markdown()
}
