// Bench compares distributed locks on Redis: Holdfast, other libraries, and baselines
// that use no lock library. It starts its own servers on free loopback ports.
//
//	go run . -run W1,W2 -rounds 3
package main

import (
	"bytes"
	"context"
	"encoding/json"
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

func bench(ctx context.Context, args []string) error {
	var (
		p     = plan{sizes: fullSizes(), progress: os.Stderr}
		flags = flag.NewFlagSet("bench", flag.ExitOnError)
		run   = flags.String("run", "", "comma-separated `workloads` to measure (default all)")
		peers = flags.String("peers", "", "comma-separated `contestants` to measure (default all)")
		raw   = flags.String("json", "", "write each measurement to this `file`, as JSON")
		md    = flags.Bool("markdown", false, "print Markdown, including the hardware and versions")
		into  = flags.String("into", "", "write the Markdown between the marker comments in this `file`")
	)
	flags.DurationVar(&p.sizes.For, "for", p.sizes.For, "duration of each measurement")
	flags.IntVar(&p.rounds, "rounds", 5, "number of measurements per contestant")
	flags.Parse(args)
	var err error
	if p.workloads, err = choose(workloads(), *run, findWorkload); err != nil {
		return err
	}
	if p.peers, err = choose(contestants(), *peers, findContestant); err != nil {
		return err
	}
	began := time.Now()
	rows, runErr := p.run(ctx)
	if *raw != "" {
		if err := writeJSON(*raw, rows); err != nil {
			return err
		}
	}
	if runErr != nil {
		return runErr
	}
	if !*md && *into == "" {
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
	if *into != "" {
		return replaceSection(*into, text.String())
	}
	_, err = text.WriteTo(os.Stdout)
	return err
}

// These markers delimit the section of a document that -into replaces.
const (
	beginMark = "<!-- numbers: written by bench -->\n"
	endMark   = "<!-- end of numbers -->\n"
)

func replaceSection(file, text string) error {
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
