// Skips reads the output of go test -json and lists the tests that did not run,
// one line for each package and reason.
//
//	go run ./scripts/skips < events.json
//
// The start of the reason decides what a skip means:
//
//   - "not applicable: " is for a store, system or user that the test cannot apply
//     to. It is not listed.
//   - "missing " is for something that is not installed. It is listed, and is an
//     error if the environment variable CI is set.
//   - Any other reason is an error.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	if err := report(os.Stdout, os.Stdin, os.Getenv("CI") != ""); err != nil {
		fmt.Fprintln(os.Stderr, "skips:", err)
		os.Exit(1)
	}
}

// A skip is a test that did not run.
type skip struct{ pkg, test, reason string }

// report lists the skips among the events, and returns an error if one is not allowed.
func report(w io.Writer, events io.Reader, inCI bool) error {
	skips, err := readSkips(events)
	if err != nil {
		return err
	}
	tests := map[string][]string{} // by package and reason
	for _, s := range skips {
		if strings.HasPrefix(s.reason, "not applicable: ") {
			continue
		}
		key := s.pkg + ": " + s.reason
		tests[key] = append(tests[key], s.test)
		if inCI || !strings.HasPrefix(s.reason, "missing ") {
			err = fmt.Errorf("%s must not be skipped: %s", s.test, s.reason)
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

// logLine matches a line that a test logged, and captures its message.
var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// knownReason matches the reasons for which a test may skip.
var knownReason = regexp.MustCompile(`^(not applicable:|missing) `)

// readSkips takes the last message that a skipped test logged as its reason. It
// ignores messages after a known reason, because deferred calls may still log.
func readSkips(events io.Reader) ([]skip, error) {
	var skips []skip
	lastMessage := map[string]string{} // by package and test
	for decoder := json.NewDecoder(events); ; {
		var e struct{ Action, Package, Test, Output string }
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return skips, nil
		} else if err != nil {
			return nil, fmt.Errorf("read test events: %w", err)
		}
		key := e.Package + " " + e.Test
		if m := logLine.FindStringSubmatch(e.Output); m != nil && !knownReason.MatchString(lastMessage[key]) {
			lastMessage[key] = m[1]
		}
		if e.Action == "skip" && e.Test != "" {
			skips = append(skips, skip{e.Package, e.Test, lastMessage[key]})
		}
	}
}
