// Command mutation checks that the gate tests catch a list of deliberate bugs. Each mutant
// names one test, which must pass without the mutant and fail with it. A build failure, a
// skip or a hang does not count, so the servers of the selected tests must be installed.
//
// Mutants are applied through a build overlay, so the source tree does not change. The command
// exits with status 1 unless every mutant is caught.
//
//	go run ./test/mutation [-run REGEXP] [-workers N] [-v]
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"time"
)

func main() {
	only := flag.String("run", "", "try only mutants whose name matches this `regexp`")
	workers := flag.Int("workers", runtime.GOMAXPROCS(0), "try this `number` of mutants at once")
	verbose := flag.Bool("v", false, "print the test output")
	flag.Parse()
	if err := run(*only, *workers, *verbose); err != nil {
		fmt.Fprintln(os.Stderr, "mutation:", err)
		os.Exit(1)
	}
}

func run(only string, workers int, verbose bool) error {
	match, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("-run %q: %w", only, err)
	}
	if workers < 1 {
		return errors.New("-workers must be at least 1")
	}
	selected := slices.DeleteFunc(slices.Clone(mutants), func(m mutant) bool { return !match.MatchString(m.name) })
	if len(selected) == 0 {
		return fmt.Errorf("-run %q matches no mutant", only)
	}
	dir, err := os.MkdirTemp("", "holdfast-mutation-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r, err := newRunner(dir, selected)
	if err != nil {
		return err
	}

	var wg sync.WaitGroup
	var mu sync.Mutex // guards failures and the output
	failures := 0
	slots := make(chan struct{}, workers)
	for _, m := range selected {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			start := time.Now()
			output, err := r.try(m)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures++
				fmt.Printf("FAIL  %s: %v\n", m.name, err)
			} else {
				fmt.Printf("ok    %s: %s (%.1f s)\n", m.name, m.caughtBy.name, time.Since(start).Seconds())
			}
			if err != nil || verbose {
				fmt.Print(output)
			}
		})
	}
	wg.Wait()
	if failures > 0 {
		return fmt.Errorf("%d of %d mutants were not caught", failures, len(selected))
	}
	return nil
}
