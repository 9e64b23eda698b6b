package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// A result is the outcome of a test or, if test is empty, of a package.
type result struct {
	pkg, test string
	action    string // "pass", "fail" or "skip"; empty if it did not end
	output    []string
}

// results are in the order in which they started, so a test comes before its subtests.
type results []*result

// read collects the events, and prints each package when it ends.
func read(w io.Writer, events io.Reader) (results, error) {
	var all results
	running := map[[2]string]*result{}
	for decoder := json.NewDecoder(events); ; {
		var e struct{ Action, Package, Test, Output string }
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("read test events: %w", err)
		}
		key := [2]string{e.Package, e.Test}
		r := running[key]
		switch {
		case e.Action == "start" || e.Action == "run":
			running[key] = &result{pkg: e.Package, test: e.Test}
			all = append(all, running[key])
		case r == nil: // The compiler's messages belong to no test.
			fmt.Fprint(w, e.Output)
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			r.output = append(r.output, e.Output)
		case e.Action == "pass" || e.Action == "fail" || e.Action == "skip":
			r.action = e.Action
			if e.Test == "" {
				all.printPackage(w, r)
			}
		}
	}
}

// printPackage prints what go test prints without -v.
func (all results) printPackage(w io.Writer, pkg *result) {
	switch {
	case pkg.action == "pass" && len(pkg.output) > 0:
		fmt.Fprint(w, pkg.output[len(pkg.output)-1])
	case pkg.failed():
		for _, r := range all {
			if r.pkg == pkg.pkg && r.test != "" && r.explainsFailure() {
				fmt.Fprint(w, strings.Join(r.output, ""))
			}
		}
		fmt.Fprint(w, strings.Join(pkg.output, ""))
	}
}

// explainsFailure reports whether the test failed or has the race detector's report. Go test gives
// that report to the parallel test that printed last, which may pass.
func (r *result) explainsFailure() bool {
	return r.failed() || strings.Contains(strings.Join(r.output, ""), "WARNING: DATA RACE")
}

// failed is also true for a test that a panic or a timeout cut off.
func (r *result) failed() bool { return r.action == "fail" || r.action == "" }

var (
	// logLine matches a line that a test logged, and captures its message.
	logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)
	// knownReason matches the reasons for which a test may skip.
	knownReason = regexp.MustCompile(`^(not applicable:|left out:|inconclusive:|missing) `)
)

// skipReason returns the last message that the test logged. It ignores messages after a known
// reason, because deferred calls may still log.
func (r *result) skipReason() (reason string) {
	for _, line := range r.output {
		if m := logLine.FindStringSubmatch(line); m != nil && !knownReason.MatchString(reason) {
			reason = m[1]
		}
	}
	return reason
}
