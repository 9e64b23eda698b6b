package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func event(action, test, output string) string {
	return fmt.Sprintf(`{"Action":%q,"Package":"m/p","Test":%q,"Output":%q}`, action, test, output)
}

// ran returns the events of a test that logs the messages and ends with the action.
func ran(test, action string, messages ...string) string {
	events := event("run", test, "") + event("output", test, "=== RUN\n")
	for _, m := range messages {
		events += event("output", test, " a.go:1: "+m+"\n")
	}
	return events + event(action, test, "")
}

// inPackage adds the events of a package that prints its action and ends with it.
func inPackage(action, events string) string {
	return event("start", "", "") + events + event("output", "", action+"\n") + event(action, "", "")
}

func TestReport(t *testing.T) {
	missing := inPackage("pass", ran("TestA", "skip", "missing gcc", "a later message")+ran("TestB", "skip", "missing gcc"))
	const listed = "pass\nSKIP m/p: missing gcc (TestA and 1 more)\n0 passed, 0 failed, 2 skipped\n"
	for name, c := range map[string]struct {
		events, want        string
		inCI, idle, wantErr bool
	}{
		"allowed skips": {
			events: inPackage("pass", ran("TestA", "skip", "not applicable: needs root")+ran("TestB", "skip", "left out: needs etcd")),
			want:   "pass\n0 passed, 0 failed, 2 skipped\n", inCI: true,
		},
		"missing":       {events: missing, want: listed},
		"missing in CI": {events: missing, want: listed, inCI: true, wantErr: true},
		"inconclusive": {
			events: inPackage("pass", ran("TestA", "skip", "inconclusive: stalled")),
			want:   "pass\nSKIP m/p: inconclusive: stalled (TestA)\n0 passed, 0 failed, 1 skipped\n", inCI: true,
		},
		"inconclusive on an idle machine": {
			events: inPackage("pass", ran("TestA", "skip", "inconclusive: stalled")),
			want:   "pass\nSKIP m/p: inconclusive: stalled (TestA)\n0 passed, 0 failed, 1 skipped\n", idle: true, wantErr: true,
		},
		"failure in a package that exits with 0": {
			events: inPackage("pass", ran("TestA", "pass")+ran("TestB", "fail")),
			want:   "pass\nFAIL m/p: TestB\n1 passed, 1 failed, 0 skipped\n", wantErr: true,
		},
		"other reason": {
			events: inPackage("pass", ran("TestA", "skip", "slow")),
			want:   "pass\nSKIP m/p: slow (TestA)\n0 passed, 0 failed, 1 skipped\n", wantErr: true,
		},
		"failure and then success": {
			events: inPackage("fail", ran("TestA", "fail", "wrong")+ran("TestA", "pass", "hidden")),
			want:   " a.go:1: wrong\nfail\nFAIL m/p: TestA\n1 passed, 1 failed, 0 skipped\n", wantErr: true,
		},
		"data race reported while another test ran": {
			events: inPackage("fail", ran("TestA", "pass", "WARNING: DATA RACE", "stack")+ran("TestB", "fail")),
			want:   " a.go:1: WARNING: DATA RACE\n a.go:1: stack\nfail\nFAIL m/p: TestB\n1 passed, 1 failed, 0 skipped\n", wantErr: true,
		},
		"timeout": {
			events: inPackage("fail", ran("TestA", "pause", "stack")),
			want:   " a.go:1: stack\nfail\n0 passed, 1 failed, 0 skipped\n", wantErr: true,
		},
		"build error": {
			events: `{"Action":"build-output","Output":"undefined: x\n"}` + inPackage("fail", ""),
			want:   "undefined: x\nfail\n0 passed, 0 failed, 0 skipped\n", wantErr: true,
		},
		"unfinished package": {events: event("start", "", "") + ran("TestA", "pass"), want: "1 passed, 0 failed, 0 skipped\n", wantErr: true},
		"no tests":           {events: inPackage("skip", ""), want: "0 passed, 0 failed, 0 skipped\n", wantErr: true},
		"truncated input":    {events: `{"Action":`, wantErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			r, err := read(&out, strings.NewReader(c.events))
			if err == nil {
				err = r.summarize(&out, rules{inCI: c.inCI, idle: c.idle})
			}
			if out.String() != c.want || (err != nil) != c.wantErr {
				t.Errorf("got %q and error %v, want %q and an error: %v", out.String(), err, c.want, c.wantErr)
			}
		})
	}
}

func TestPassedPatternKeepsTheParentsOfSkippedTests(t *testing.T) {
	events := ran("TestA", "pass") + ran("TestA/x", "pass") +
		ran("TestB", "pass") + ran("TestB/a|b", "pass") + ran("TestB/redis", "pass") + ran("TestB/redis/x", "skip") +
		ran("TestC", "skip")
	r, err := read(io.Discard, strings.NewReader(inPackage("pass", events)))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := r.writePassed(dir); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(dir, "m", "p.skip"))
	if want := `^TestA$|^TestB$/^a\|b$`; string(got) != want {
		t.Errorf("pattern = %s, %v; want %s", got, err, want)
	}
}
