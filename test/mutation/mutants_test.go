package main

import (
	"go/build"
	"os"
	"slices"
	"strings"
	"testing"
)

// The gate detects an outdated mutant, although only the soak runs the mutants.
func TestMutantsApply(t *testing.T) {
	t.Chdir("../..")
	seen := map[string]bool{}
	for _, m := range mutants {
		if seen[m.name] {
			t.Errorf("two mutants have the name %q", m.name)
		}
		seen[m.name] = true
		if _, err := newOverlay(m.edits); err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
	}
}

// Subtests get their names at run time, so only the soak finds that one is missing.
func TestMutantsNameGateTests(t *testing.T) {
	t.Chdir("../..")
	functions := map[string][]string{}
	for _, m := range mutants {
		dir, name := m.caughtBy.dir, m.caughtBy.function()
		if functions[dir] == nil {
			functions[dir] = gateTests(t, dir)
		}
		if !slices.Contains(functions[dir], name) {
			t.Errorf("%s: %s has no gate test %s", m.name, dir, name)
		}
	}
}

// gateTests returns the test functions in dir that Linux builds without tags.
func gateTests(t *testing.T, dir string) (names []string) {
	linux := build.Default
	linux.GOOS = "linux"
	pkg, err := linux.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		text, err := os.ReadFile(dir + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, parts := range testFunction.FindAllStringSubmatch(string(text), -1) {
			names = append(names, parts[1])
		}
	}
	return names
}

func TestOnlyChangesOfFunctionBodiesShareABuild(t *testing.T) {
	const original = "package p\nconst c = 1\nfunc f() int { return 1 + 2 }\nfunc g() { print(2, 3) }\n"
	for _, c := range []struct {
		old, new string
		want     int
	}{{"3", "4", 1}, {"2", "4", 2}, {"1", "4", 0}, {"3", "(", 0}, {"3", "recover()", 0}} {
		if got := branches("m", original, strings.ReplaceAll(original, c.old, c.new)); len(got) != c.want {
			t.Errorf("%s replaced by %s: got %v, want %d branches", c.old, c.new, got, c.want)
		}
	}
}

func TestOnlyAFailureOfTheNamedTestIsACatch(t *testing.T) {
	const started = "=== RUN   TestA\n=== RUN   TestA/b\n"
	for output, want := range map[string]outcome{
		started + "--- FAIL: TestA (0s)\n    --- FAIL: TestA/b (0s)\n": failed,
		started + "--- FAIL: TestA (0s)\n    --- PASS: TestA/b (0s)\n": passed,
		started + "--- PASS: TestA (0s)\n    --- SKIP: TestA/b (0s)\n": skipped,
		started + "panic: close of closed channel\n":                   failed,
		started + "panic: test timed out after 2m0s\n":                 hung,
		started + "signal: killed\n":                                   hung,
		"=== RUN   TestA\n--- FAIL: TestA (0s)\n":                      notRun,
		"testing: warning: no tests to run\nPASS\n":                    notRun,
	} {
		if got := (test{name: "TestA/b"}).outcome(output); got != want {
			t.Errorf("got %q, want %q for:\n%s", got, want, output)
		}
	}
}
