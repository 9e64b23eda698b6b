// Command mutation checks that the gate tests catch a list of deliberate bugs.
// It applies each through a build overlay, so the source tree does not change. It exits
// with status 1 if a mutant survives or no longer matches the source.
//
//	go run ./test/mutation [-run REGEXP] [-v]
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

func main() {
	only := flag.String("run", "", "try only mutants whose name matches this `regexp`")
	verbose := flag.Bool("v", false, "print the test output")
	flag.Parse()
	if err := run(*only, *verbose); err != nil {
		fmt.Fprintln(os.Stderr, "mutation:", err)
		os.Exit(1)
	}
}

func run(only string, verbose bool) error {
	match, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("-run %q: %w", only, err)
	}
	dir, err := os.MkdirTemp("", "holdfast-mutation-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	// Tests that fail anyway would seem to catch every mutant.
	if v, err := (mutant{}).try(filepath.Join(dir, "unchanged")); err == nil {
		return fmt.Errorf("the tests fail without a mutant:\n%s", v.output)
	} else if !errors.Is(err, errSurvived) {
		return err
	}

	var wg sync.WaitGroup
	var mu sync.Mutex // guards failures and the output
	failures := 0
	slots := make(chan struct{}, runtime.NumCPU())
	for i, m := range mutants {
		if !match.MatchString(m.name) {
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			verdict, err := m.try(filepath.Join(dir, fmt.Sprint(i)))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures++
				fmt.Printf("FAIL  %s: %v\n", m.name, err)
				return
			}
			fmt.Printf("ok    %s: %s\n", m.name, verdict.first)
			if verbose {
				fmt.Println(verdict.output)
			}
		})
	}
	wg.Wait()
	if failures > 0 {
		return fmt.Errorf("%d mutants failed", failures)
	}
	return nil
}

var errSurvived = errors.New("survived: no test failed")

// verdict holds the first failure and the output of the tests that caught a mutant.
type verdict struct{ first, output string }

// testTimeout is how long the tests may hang before the mutant counts as caught.
const testTimeout = 2 * time.Minute

// packages returns the packages whose tests must catch m, or all of them if m has no edits.
func (m mutant) packages() []string {
	all := []string{engine, redisScripts, sqlite, kv}
	if len(m.edits) == 0 {
		return append(all, redisTests, records)
	}
	if slices.Contains(onceFiles, m.edits[0].file) {
		return []string{records}
	}
	if strings.HasPrefix(m.name, "the Redis ") { // these tests need both client and scripts
		return []string{redisTests}
	}
	for _, pkg := range all {
		if strings.HasPrefix(m.edits[0].file, pkg) {
			return []string{pkg}
		}
	}
	return []string{engine}
}

// try runs the tests with the mutant in place.
func (m mutant) try(dir string) (verdict, error) {
	overlay, err := m.overlay(dir)
	if err != nil {
		return verdict{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*testTimeout)
	defer cancel()
	args := []string{"test", "-overlay", overlay, "-count=1", "-vet=off", "-failfast", "-timeout", testTimeout.String()}
	for _, pkg := range m.packages() {
		args = append(args, "./"+pkg)
	}
	test := exec.CommandContext(ctx, "go", args...)
	out, err := test.CombinedOutput()
	switch {
	case err == nil:
		return verdict{}, errSurvived
	case strings.Contains(string(out), "[build failed]"):
		return verdict{}, fmt.Errorf("does not compile:\n%s", out)
	}
	return verdict{first: firstFailure(string(out)), output: string(out)}, nil
}

func firstFailure(out string) string {
	for line := range strings.Lines(out) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "--- FAIL") || strings.HasPrefix(line, "panic:") || strings.HasPrefix(line, "fatal error:") {
			return line
		}
	}
	return "the tests failed"
}

// overlay writes the changed files below dir, and a file that tells the go
// command to read them in place of the originals.
func (m mutant) overlay(dir string) (string, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	changed := map[string]string{}
	for _, e := range m.edits {
		text, ok := changed[e.file]
		if !ok {
			b, err := os.ReadFile(e.file)
			if err != nil {
				return "", fmt.Errorf("run this in the root of the module: %w", err)
			}
			text = string(b)
		}
		if !strings.Contains(text, e.old) {
			return "", fmt.Errorf("%s no longer contains %q; update the mutant", e.file, e.old)
		}
		changed[e.file] = strings.ReplaceAll(text, e.old, e.new)
	}
	replace := map[string]string{}
	for name, text := range changed {
		original, err := filepath.Abs(name)
		if err != nil {
			return "", err
		}
		replace[original] = filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
		if err := os.WriteFile(replace[original], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, list, 0o600)
}
