package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// rules say which further skips are errors.
type rules struct{ inCI, idle bool }

func (r rules) allow(reason string) bool {
	switch {
	case strings.HasPrefix(reason, "missing "):
		return !r.inCI
	case strings.HasPrefix(reason, "inconclusive: "):
		return !r.idle
	}
	return knownReason.MatchString(reason)
}

// summarize lists the failures and the skips, and prints the totals. It returns an error unless
// the run was a success.
func (all results) summarize(w io.Writer, strict rules) error {
	err := all.listSkips(w, strict)
	var passed, failed, skipped int
	for _, r := range all {
		switch {
		case r.test == "":
			if r.failed() {
				err = errors.Join(err, fmt.Errorf("package %s failed", r.pkg))
			}
		case r.failed():
			failed++
			if r.action == "fail" { // One panic can cut off hundreds of other tests.
				fmt.Fprintf(w, "FAIL %s: %s\n", r.pkg, r.test)
			}
		case r.action == "skip":
			skipped++
		default:
			passed++
		}
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d skipped\n", passed, failed, skipped)
	if err == nil && failed > 0 {
		return errors.New("a test failed, although its package passed")
	}
	if err == nil && passed+skipped == 0 {
		return errors.New("no test ran")
	}
	return err
}

// listSkips prints a line for each package and reason, and returns an error if a skip is not
// allowed.
func (all results) listSkips(w io.Writer, strict rules) (err error) {
	tests := map[string][]string{} // by package and reason
	for _, r := range all {
		if r.test == "" || r.action != "skip" {
			continue
		}
		reason := r.skipReason()
		if strings.HasPrefix(reason, "not applicable: ") || strings.HasPrefix(reason, "left out: ") {
			continue
		}
		key := r.pkg + ": " + reason
		tests[key] = append(tests[key], r.test)
		if !strict.allow(reason) {
			err = fmt.Errorf("%s must not be skipped: %s", r.test, reason)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(tests)) {
		names := tests[key][0]
		if more := len(tests[key]) - 1; more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintf(w, "SKIP %s (%s)\n", key, names)
	}
	return err
}
