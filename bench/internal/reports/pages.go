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
	benchPage        = "bench/README.md"
)

// A section is a part of the docs that -into rewrites.
type section struct {
	page, name string
	render     func(Report, []workloads.Benchmark) string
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

// Publish rewrites the sections in the repository at dir, and draws the chart from them.
func (s Suite) Publish(dir string, r Report) (err error) {
	for _, sec := range s.sections {
		err = errors.Join(err, page.Replace(filepath.Join(dir, sec.page), sec.name, sec.render(r, s.Benchmarks)))
	}
	if err != nil {
		return err
	}
	chart, err := page.ChartOf(filepath.Join(dir, performancePage))
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, performanceChart), []byte(chart), 0o644)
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
var libraryRows = []struct{ title, workload, key string }{
	{"Lock and unlock, 1 goroutine (relative time)", "serial", "p50"},
	{"64 goroutines, distinct names (relative cycles/s)", "parallel", "rate"},
	{"512 goroutines, distinct names (relative cycles/s)", "crowd", "rate"},
	{"16 callers at random times, median (relative time)", "random", "p50"},
	{"16 callers at random times, p99 (relative time)", "random", "p99"},
	{"Hand-off to another process (relative time)", "handoff", "p50"},
}

func librariesSection(s workloads.Store) func(Report, []workloads.Benchmark) string {
	return func(r Report, benchmarks []workloads.Benchmark) string {
		names := contestants.NamesOf(withID(benchmarks, s.Name+"/handoff").Contestants)
		t := table{append([]string{r.network(s)}, names...)}
		for _, l := range libraryRows {
			line := []string{l.title}
			for _, name := range names {
				line = append(line, r.pairedCell(s.Name+"/"+l.workload, name, "Holdfast", l.key))
			}
			t = append(t, line)
		}
		return t.markdown()
	}
}

// turnsSection has the rate and the waits of each workload, beside the length of its hold.
func turnsSection(s workloads.Store, turns ...workloads.Workload) func(Report, []workloads.Benchmark) string {
	return func(r Report, benchmarks []workloads.Benchmark) string {
		names := contestants.NamesOf(withID(benchmarks, s.Name+"/"+turns[0].Name).Contestants)
		t := table{append([]string{r.network(s)}, names...)}
		for _, w := range turns {
			for _, row := range [][2]string{{"rate", " (" + w.Columns[0].Title + ")"}, {"p99", ", p99 wait (ms)"}} {
				t = append(t, r.line(w.Title+row[1], s.Name+"/"+w.Name, names, row[0]))
			}
		}
		return t.markdown()
	}
}

// singlesSection names its callers in the header, which becomes a caption of the chart.
func singlesSection(r Report, benchmarks []workloads.Benchmark) string {
	table := turnsSection(workloads.RedisFar, workloads.Singles...)(r, benchmarks)
	return strings.Replace(table, "| Redis, ", "| One caller in each process; Redis, ", 1)
}

// listsSection has the time to lock and unlock each list.
func listsSection(r Report, benchmarks []workloads.Benchmark) string {
	s := workloads.RedisFar
	names := contestants.NamesOf(withID(benchmarks, s.Name+"/"+workloads.Lists[0].Name).Contestants)
	t := table{append([]string{r.network(s)}, names...)}
	for _, w := range workloads.Lists {
		line := []string{w.Title + " (ms)"}
		for _, name := range names {
			line = append(line, r.cell(s.Name+"/"+w.Name, name, "p50", 1e3))
		}
		t = append(t, line)
	}
	return t.markdown()
}

// advisoryRows has the title of each workload in the table of pg_advisory_lock.
var advisoryRows = map[string]string{
	"serial":     "Lock and unlock, 1 goroutine (cycles/s)",
	"parallel":   "64 goroutines, distinct names (cycles/s)",
	"multi-1000": "1,000 names together (cycles/s)",
	"single-1ms": "One name held for 1 ms, 8 processes of one caller (grants/s)",
	"turn-1ms":   "The same, 2 processes of 16 callers (grants/s)",
}

func advisorySection(r Report, _ []workloads.Benchmark) string {
	all := workloads.AdvisoryBenchmarks()
	names := contestants.NamesOf(all[0].Contestants)
	t := table{append([]string{all[0].Store.Title}, names...)}
	for _, b := range all {
		t = append(t, r.line(advisoryRows[b.Name], b.ID(), names, "rate"))
	}
	return t.markdown()
}

// workSection shows how long the holders really worked.
func workSection(r Report, benchmarks []workloads.Benchmark) string {
	names := contestants.NamesOf(withID(benchmarks, workloads.RedisNear.Name+"/"+workloads.Sale.Name).Contestants)
	t := table{append([]string{"Mean work, ms"}, names...)}
	for _, b := range benchmarks {
		if len(b.Contestants) > 1 && b.Name != workloads.Turns[0].Name {
			t = append(t, r.line("`"+b.ID()+"`", b.ID(), names, "work"))
		}
	}
	return t.markdown()
}

// line returns a title and each contestant's median.
func (r Report) line(title, benchmark string, names []string, key string) []string {
	line := []string{title}
	for _, name := range names {
		line = append(line, r.cell(benchmark, name, key, 1))
	}
	return line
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
