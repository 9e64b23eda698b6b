// Bench compares distributed locks on Redis: Holdfast, other libraries, and baselines
// that use no lock library. With -stores, it compares Holdfast's stores with each other
// and with their targets. It starts its own servers on free loopback ports.
//
//	go run . -run W1,W2 -rounds 3
//	go run . -store postgres -quick
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	work := func() error { return bench(ctx, os.Args[1:]) }
	if task := os.Getenv(taskVariable); task != "" {
		work = func() error { return runTask(ctx, task, os.Stdout) }
	}
	if err := work(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// options are the command's flags.
type options struct {
	run, peers, store       string
	json, into, profiles    string
	stores, quick, markdown bool
	rounds                  int
	duration                time.Duration
}

func bench(ctx context.Context, args []string) error {
	var o options
	flags := flag.NewFlagSet("bench", flag.ExitOnError)
	flags.BoolVar(&o.stores, "stores", false, "compare Holdfast's stores instead of Redis libraries")
	flags.StringVar(&o.store, "store", "", "like -stores, for these comma-separated `stores`")
	flags.BoolVar(&o.quick, "quick", false, "with -stores, measure only the targets, and briefly")
	flags.StringVar(&o.profiles, "profile", "", "with -stores, write CPU and memory profiles to this `directory`")
	flags.StringVar(&o.run, "run", "", "comma-separated `workloads` to measure (default all)")
	flags.StringVar(&o.peers, "peers", "", "comma-separated `contestants` to measure (default all)")
	flags.StringVar(&o.json, "json", "", "write each measurement to this `file`, as JSON")
	flags.BoolVar(&o.markdown, "markdown", false, "print Markdown, including the hardware and versions")
	flags.StringVar(&o.into, "into", "", "write the Markdown between the marker comments in this `file`; with -stores, name the docs directory")
	flags.DurationVar(&o.duration, "for", 0, "duration of each measurement (default 3s, or 500ms with -stores)")
	flags.IntVar(&o.rounds, "rounds", 0, "number of measurements per contestant (default 5, or 7 with -stores)")
	flags.Parse(args)
	switch stores := o.stores || o.store != ""; {
	case flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; select with -store or -run", flags.Arg(0))
	case o.rounds < 0 || o.duration < 0:
		return errors.New("-rounds and -for must be positive")
	case stores && o.peers != "":
		return errors.New("-peers does not apply to stores; use -store")
	case stores:
		return benchStores(ctx, o)
	case o.quick || o.profiles != "":
		return errors.New("-quick and -profile apply only to stores; add -stores")
	}
	return benchLibraries(ctx, o)
}

func benchLibraries(ctx context.Context, o options) error {
	p := plan{rounds: cmp.Or(o.rounds, 5), sizes: fullSizes(), progress: os.Stderr}
	p.sizes.For = cmp.Or(o.duration, p.sizes.For)
	var err error
	if p.workloads, err = choose(workloads(), o.run, findWorkload); err != nil {
		return err
	}
	if p.peers, err = choose(contestants(), o.peers, findContestant); err != nil {
		return err
	}
	began := time.Now()
	rows, runErr := p.run(ctx)
	if o.json != "" {
		if err := writeJSON(o.json, rows); err != nil {
			return err
		}
	}
	if runErr != nil {
		return runErr
	}
	if !o.markdown && o.into == "" {
		for _, w := range p.workloads {
			tabulate(w, p.peers, rows).plain(os.Stdout)
		}
		return nil
	}
	var text bytes.Buffer
	writeEnvironment(&text, p, began, rows)
	for _, w := range p.workloads {
		tabulate(w, p.peers, rows).markdown(&text)
	}
	if o.into != "" {
		return replaceSection(o.into, "numbers", text.String())
	}
	_, err = text.WriteTo(os.Stdout)
	return err
}

// replaceSection replaces the text between the marker comments of a section.
func replaceSection(file, section, text string) error {
	beginMark, endMark := "<!-- "+section+": written by bench -->\n", "<!-- end of "+section+" -->\n"
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	head, rest, begun := strings.Cut(string(b), beginMark)
	_, tail, ended := strings.Cut(rest, endMark)
	if !begun || !ended {
		return fmt.Errorf("%s has no results section; add the lines %q and %q", file, beginMark, endMark)
	}
	return os.WriteFile(file, []byte(head+beginMark+"\n"+text+endMark+tail), 0o644)
}

// choose returns the elements in the comma-separated list, or all if it is empty.
func choose[T any](all []T, names string, find func(string) (T, error)) ([]T, error) {
	if names == "" {
		return all, nil
	}
	var chosen []T
	for name := range strings.SplitSeq(names, ",") {
		t, err := find(name)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, t)
	}
	return chosen, nil
}

func writeJSON(file string, rows []row) error {
	b, err := json.MarshalIndent(rows, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(b, '\n'), 0o644)
}
