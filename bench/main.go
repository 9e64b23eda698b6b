// Bench compares Holdfast with other lock libraries and with its targets. With -stores, it
// compares Holdfast's stores instead, with -turns the libraries on one busy name, and with
// -sentinel two versions. The subcommand fleet measures many clients of one name. Bench starts its
// own servers on free loopback ports. README.md describes the workloads.
//
//	go run . -quick
//	go run . -quick -run redis-1ms/serial -without Redisson -profile p
//	go run . -stores -run postgres
//	go run . fleet -store postgres -kind fair -clients 80
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/reports"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

func main() {
	contestants.ServeIfWorker()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	exit(bench(ctx, os.Args[1:]))
}

func exit(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// options are the command's flags.
type options struct {
	run, without                string
	json, merge, into, profiles string
	stores, sentinel, turns     bool
	quick                       bool
	rounds                      int
	duration                    time.Duration
	method                      []string // the flags that affect the figures
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench", flag.ExitOnError)
	flags.BoolVar(&o.stores, "stores", false, "compare Holdfast's stores instead of libraries")
	flags.BoolVar(&o.sentinel, "sentinel", false, "compare Holdfast on Sentinel with the latest release, instead of libraries")
	flags.BoolVar(&o.turns, "turns", false, "compare the libraries on one busy name, with work under the lock")
	flags.BoolVar(&o.quick, "quick", false, "measure briefly, with fewer names, and by default only what has a target")
	flags.StringVar(&o.run, "run", "", "comma-separated `benchmarks`, each as STORE/WORKLOAD, STORE or WORKLOAD (default all but go/build)")
	flags.StringVar(&o.without, "without", "", "comma-separated `contestants` to leave out, such as Redisson")
	flags.StringVar(&o.profiles, "profile", "", "write the Go workers' CPU and memory profiles to this `directory`")
	flags.StringVar(&o.json, "json", "", "write all measurements to this `file`")
	flags.StringVar(&o.merge, "merge", "", "take the benchmarks that -run leaves out from this `file` of -json")
	flags.StringVar(&o.into, "into", "", "rewrite the tables and the chart in the repository at this `directory`")
	flags.DurationVar(&o.duration, "for", 0, "duration of a round (default 350ms; 700ms with -stores, 1s with -turns, 300ms with -quick)")
	flags.IntVar(&o.rounds, "rounds", 0, "number of rounds (default depends on the workload)")
	flags.Parse(args)
	flags.Visit(func(f *flag.Flag) {
		if f.Name != "json" && f.Name != "merge" && f.Name != "into" {
			o.method = append(o.method, strings.TrimSuffix("-"+f.Name+" "+f.Value.String(), " true"))
		}
	})
	switch {
	case flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q; select benchmarks with -run", flags.Arg(0))
	case len(slices.DeleteFunc([]bool{o.stores, o.sentinel, o.turns}, func(set bool) bool { return !set })) > 1:
		err = errors.New("-stores, -sentinel and -turns are separate runs; choose one")
	case o.rounds < 0 || o.duration < 0:
		err = errors.New("-rounds and -for must be positive")
	case o.merge != "" && o.run == "":
		err = errors.New("-merge has no effect on a whole run; add -run")
	case o.into != "" && o.run != "" && o.merge == "":
		err = errors.New("-into would drop the benchmarks that -run leaves out; add -merge")
	}
	return o, err
}

func bench(ctx context.Context, args []string) error {
	if len(args) > 0 && args[0] == "fleet" {
		return benchFleets(ctx, args[1:])
	}
	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	p, s, err := newPlan(o)
	if err != nil {
		return err
	}
	earlier, err := prepareFiles(o, s)
	if err != nil {
		return err
	}
	began := time.Now()
	r := reports.Report{Results: p.Run(ctx)}
	r.Runs = []string{reports.DescribeRun(began, o.method)}
	r.Merge(earlier)
	r.Print(os.Stdout, s.Benchmarks)
	if o.json != "" {
		err = r.Save(o.json)
	}
	if o.into != "" && ctx.Err() == nil {
		err = errors.Join(err, s.Publish(o.into, r))
	}
	return errors.Join(err, r.Failure(), ctx.Err())
}

// prepareFiles finds bad paths before the run, and returns the results to merge.
func prepareFiles(o options, s reports.Suite) (earlier workloads.Results, err error) {
	if o.stores && reports.InMemory(os.TempDir()) {
		return earlier, fmt.Errorf("%s is in memory, where commits are not durable; set TMPDIR to a directory on a disk", os.TempDir())
	}
	if o.into != "" {
		err = s.CheckPages(o.into)
	}
	if err == nil && o.profiles != "" {
		err = os.MkdirAll(o.profiles, 0o777)
	}
	if err == nil && o.merge != "" {
		err = earlier.Load(o.merge)
	}
	return earlier, err
}

func newPlan(o options) (p workloads.Plan, s reports.Suite, err error) {
	p = workloads.Plan{Sizes: workloads.FullSizes, Profiles: o.profiles, Progress: os.Stderr}
	if o.quick {
		p.Sizes = workloads.QuickSizes
	} else if o.stores {
		p.Rounds, p.Duration = 9, 700*time.Millisecond // a hand-off can take 250 ms
	} else if o.sentinel {
		p.Rounds = 61 // fewer vary by more than the targets allow
	} else if o.turns {
		p.Rounds, p.Duration = 5, time.Second // a short round would cut the longest waits
	}
	p.Duration = cmp.Or(o.duration, p.Duration)
	p.Rounds, p.ColdRounds = cmp.Or(o.rounds, p.Rounds), cmp.Or(o.rounds, p.ColdRounds)
	if s = reports.LibrarySuite(p.Sizes); o.stores {
		s = reports.StoreSuite()
	} else if o.sentinel {
		s = reports.SentinelSuite()
	} else if o.turns {
		s = reports.TurnSuite()
	}
	run, without := splitList(o.run), splitList(o.without)
	var benchmarks, names []string
	for _, b := range s.Benchmarks {
		benchmarks = append(benchmarks, b.ID())
		if slices.ContainsFunc(run, b.Matches) || len(run) == 0 && !b.OnRequest && (!o.quick || len(b.Targets) > 0) {
			names = append(names, contestants.NamesOf(b.Contestants)...)
			b.Contestants = slices.DeleteFunc(slices.Clone(b.Contestants), func(c contestants.Contestant) bool { return slices.Contains(without, c.Name) })
			p.Selected = append(p.Selected, b)
		}
	}
	for _, name := range run {
		if !slices.ContainsFunc(p.Selected, func(b workloads.Benchmark) bool { return b.Matches(name) }) {
			return p, s, unknown("benchmark", name, benchmarks)
		}
	}
	for _, name := range without {
		if !slices.Contains(names, name) {
			return p, s, unknown("contestant", name, names)
		}
	}
	return p, s, nil
}

func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

func unknown(kind, name string, known []string) error {
	slices.Sort(known)
	return fmt.Errorf("unknown %s %q; choose from %s", kind, name, strings.Join(slices.Compact(known), ", "))
}
