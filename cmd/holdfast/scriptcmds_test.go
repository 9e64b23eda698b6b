//go:build unix

package main

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// scriptWaitFile waits until the files exist: waitfile FILE...
func scriptWaitFile(ts *testscript.TestScript, neg bool, args []string) {
	for _, name := range args {
		path := ts.MkAbs(name)
		if !testutil.Poll(func() bool { _, err := os.Stat(path); return (err == nil) != neg }) {
			ts.Fatalf("%s: still %s", name, map[bool]string{false: "missing", true: "present"}[neg])
		}
	}
}

// scriptWaitGrep waits until a line of a file matches: waitgrep PATTERN FILE
func scriptWaitGrep(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: waitgrep PATTERN FILE")
	}
	pattern, path := regexp.MustCompile("(?m)"+args[0]), ts.MkAbs(args[1])
	if !testutil.Poll(func() bool { b, _ := os.ReadFile(path); return pattern.Match(b) }) {
		b, _ := os.ReadFile(path)
		ts.Fatalf("%s does not match %q:\n%s", args[1], args[0], b)
	}
}

// scriptWaitOutput polls a command until it succeeds and a line of its output matches:
// waitout PATTERN COMMAND [ARG...]
func scriptWaitOutput(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: waitout PATTERN COMMAND [ARG...]")
	}
	pattern := regexp.MustCompile("(?m)" + args[0])
	if !testutil.Poll(func() bool {
		return ts.Exec(args[1], args[2:]...) == nil && pattern.MatchString(ts.ReadFile("stdout"))
	}) {
		ts.Fatalf("timed out waiting for output that matches %q", args[0])
	}
}

// scriptExit runs a command and checks its exit code: exit CODE COMMAND...
func scriptExit(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exit CODE COMMAND [ARG...]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	var ended *exec.ExitError
	switch err := ts.Exec(args[1], args[2:]...); {
	case errors.As(err, &ended):
		got = ended.ExitCode()
	default:
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("%s: exit code %d, want %d\nstderr:\n%s", strings.Join(args[1:], " "), got, want, ts.ReadFile("stderr"))
	}
}

// scriptLines counts the lines of the last command's output: lines stderr 1
func scriptLines(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: lines FILE N")
	}
	text := ts.ReadFile(args[0])
	if got := strings.Count(text, "\n"); strconv.Itoa(got) != args[1] {
		ts.Fatalf("%s has %d lines, want %s:\n%s", args[0], got, args[1], text)
	}
}

// testKey is the key of a script's testing.TB in its values.
type testKey struct{}

func scriptTest(ts *testscript.TestScript) testing.TB { return ts.Value(testKey{}).(testing.TB) }

// scriptNeed calls testutil.NeedCommand: need COMMAND
func scriptNeed(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: need COMMAND")
	}
	testutil.NeedCommand(scriptTest(ts), args[0])
}

// scriptServer starts a Redis server for the script. It sets NAME to the URL,
// NAME_ADDR to the address and NAME_PORT to the port: server NAME [--SETTING VALUE]...
func scriptServer(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: server NAME [--SETTING VALUE]...")
	}
	s := redistest.Start(scriptTest(ts), redistest.Spec{Args: args[1:]})
	ts.Setenv(args[0], s.URL())
	ts.Setenv(args[0]+"_ADDR", s.Addr())
	_, port, _ := strings.Cut(s.Addr(), ":")
	ts.Setenv(args[0]+"_PORT", port)
}
