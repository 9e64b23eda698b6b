package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"
)

// testTimeout only detects a hang. The release check runs the mutants at the lowest priority.
const testTimeout = 10 * time.Minute

// An outcome says how a test ended, in words that follow the test's name.
type outcome string

const (
	passed  outcome = "passed"
	failed  outcome = "failed"
	skipped outcome = "was skipped"
	hung    outcome = "did not finish"
	notRun  outcome = "did not run"
)

// A runner tries mutants. It is safe for concurrent use.
type runner struct {
	dir      string
	combined map[string]bool // by the mutant's name

	// These functions do their work on the first call. programs builds a package's tests with its
	// combined mutants, and baselines runs a test while no mutant is active.
	programs  map[string]func() (string, error)
	baselines map[test]func() (outcome, string)
}

// newRunner returns a runner for the given mutants that keeps its files in dir.
func newRunner(dir string, mutants []mutant) (*runner, error) {
	r := &runner{dir, map[string]bool{}, map[string]func() (string, error){}, map[test]func() (outcome, string){}}
	combinations, functions := map[string]combination{}, map[string][]string{}
	for _, m := range mutants {
		t := m.caughtBy
		if combinations[t.dir] == nil {
			combinations[t.dir] = combination{}
		}
		r.combined[m.name] = combinations[t.dir].add(m)
		functions[t.dir] = append(functions[t.dir], t.function())
		r.baselines[t] = sync.OnceValues(func() (outcome, string) {
			program, err := r.programs[t.dir]()
			if err != nil {
				return notRun, err.Error()
			}
			return t.run(program, "")
		})
	}
	for pkg, c := range combinations {
		o, err := c.overlay()
		if err != nil {
			return nil, err
		}
		r.programs[pkg] = sync.OnceValues(func() (string, error) { return r.build(pkg, o, functions[pkg]...) })
	}
	return r, nil
}

// try returns the test's output, and an error unless the test catches m.
func (r *runner) try(m mutant) (string, error) {
	t := m.caughtBy
	// A test that fails anyway would seem to catch every mutant.
	if got, output := r.baselines[t](); got != passed {
		return output, fmt.Errorf("%s %s without the mutant", t.name, got)
	}
	program, err := r.program(m)
	if err != nil {
		return "", err
	}
	if !r.combined[m.name] {
		defer os.Remove(program)
	}
	got, output := t.run(program, m.name)
	if got != failed {
		return output, fmt.Errorf("%s %s with the mutant", t.name, got)
	}
	return output, nil
}

// program returns the path of a test program that contains m.
func (r *runner) program(m mutant) (string, error) {
	if r.combined[m.name] {
		return r.programs[m.caughtBy.dir]()
	}
	o, err := newOverlay(m.edits)
	if err != nil {
		return "", err
	}
	return r.build(m.caughtBy.dir, o, m.caughtBy.function())
}

// build compiles some test functions of a package with an overlay, and returns the program's path.
func (r *runner) build(pkg string, o overlay, functions ...string) (string, error) {
	if err := o.keepOnly(pkg, functions); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(r.dir, "")
	if err != nil {
		return "", err
	}
	list, err := o.write(dir)
	if err != nil {
		return "", err
	}
	// These flags and the rarer garbage collection halve the time of a build.
	program := filepath.Join(dir, "mutant.test")
	cmd := exec.Command("go", "test", "-c", "-o", program, "-overlay", list, "-vet=off",
		"-gcflags=-N -l -dwarf=false", "-ldflags=-s -w", "./"+pkg)
	cmd.Env = append(os.Environ(), "GOGC=400")
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("the build failed: %w\n%s", err, output)
	}
	return program, nil
}

// run runs t alone in a test program, and also returns the output.
func (t test) run(program, activeMutant string) (outcome, string) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*testTimeout)
	defer cancel()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.name), "/", "$/^") + "$"
	cmd := exec.CommandContext(ctx, program, "-test.v", "-test.failfast", "-test.run", pattern, "-test.timeout", testTimeout.String())
	cmd.Dir = t.dir
	// Property tests get the gate's seed, and neither shrink nor save a failure.
	cmd.Env = append(os.Environ(), "RAPID_SEED=1", "RAPID_NOFAILFILE=1", "RAPID_SHRINKTIME=0s", selector+"="+activeMutant)
	output, err := cmd.CombinedOutput()
	if err != nil {
		output = fmt.Appendln(output, err)
	}
	return t.outcome(string(output)), string(output)
}

// outcome reads the verbose output of a test program. Its exit status would not tell a pass
// from a skip, or a failure of t from one of the setup around it.
func (t test) outcome(output string) outcome {
	has := func(text string) bool { return strings.Contains(output, text) }
	switch {
	case !has("=== RUN   " + t.name + "\n"):
		return notRun
	case has("--- FAIL: " + t.name + " ("):
		return failed
	case has("--- SKIP: " + t.name + " ("):
		return skipped
	case has("--- PASS: " + t.name + " ("):
		return passed
	case has("\npanic: ") && !has("\npanic: test timed out"):
		return failed // A panic in another goroutine leaves no result line.
	}
	return hung
}
