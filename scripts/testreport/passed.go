package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// writePassed writes each package's result of passedPatterns to dir/IMPORTPATH.skip, where
// scripts/skip-passed.sh reads it.
func (all results) writePassed(dir string) error {
	for pkg, patterns := range all.passedPatterns() {
		name := filepath.Join(dir, pkg+".skip")
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(name, []byte(strings.Join(patterns, "|")), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// passedPatterns returns, by package, the patterns for go test -skip that match the tests that
// passed with all of their subtests.
func (all results) passedPatterns() map[string][]string {
	incomplete := map[[2]string]bool{}
	for _, r := range all {
		for name := r.test; r.action != "pass" && name != ""; name = parentOf(name) {
			incomplete[[2]string{r.pkg, name}] = true
		}
	}
	patterns := map[string][]string{}
	for _, r := range all {
		if r.test == "" || incomplete[[2]string{r.pkg, r.test}] {
			continue
		}
		// The pattern of a complete parent also matches its subtests.
		if parent := parentOf(r.test); parent == "" || incomplete[[2]string{r.pkg, parent}] {
			patterns[r.pkg] = append(patterns[r.pkg], "^"+strings.ReplaceAll(regexp.QuoteMeta(r.test), "/", "$/^")+"$")
		}
	}
	return patterns
}

// parentOf returns the name of a subtest's parent, or "" for a top-level test.
func parentOf(test string) string { return test[:max(strings.LastIndex(test, "/"), 0)] }
