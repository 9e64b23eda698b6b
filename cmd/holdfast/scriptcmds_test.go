//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// scriptWaitFile waits until the files exist: waitfile FILE...
func scriptWaitFile(ts *testscript.TestScript, neg bool, args []string) {
	for _, name := range args {
		path := ts.MkAbs(name)
		if !eventually(func() bool { _, err := os.Stat(path); return (err == nil) != neg }) {
			ts.Fatalf("%s: still %s", name, map[bool]string{false: "missing", true: "there"}[neg])
		}
	}
}

// scriptWaitGrep waits until a line of a file matches: waitgrep PATTERN FILE
func scriptWaitGrep(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: waitgrep PATTERN FILE")
	}
	pattern, path := regexp.MustCompile("(?m)"+args[0]), ts.MkAbs(args[1])
	if !eventually(func() bool { b, _ := os.ReadFile(path); return pattern.Match(b) }) {
		b, _ := os.ReadFile(path)
		ts.Fatalf("%s does not match %q:\n%s", args[1], args[0], b)
	}
}

// scriptSignal signals the commands in the background: sig TERM
func scriptSignal(ts *testscript.TestScript, neg bool, args []string) {
	sigs := map[string]os.Signal{
		"INT": syscall.SIGINT, "TERM": syscall.SIGTERM, "HUP": syscall.SIGHUP, "USR1": syscall.SIGUSR1,
	}
	if neg || len(args) != 1 || sigs[args[0]] == nil {
		ts.Fatalf("usage: sig INT|TERM|HUP|USR1")
	}
	for _, c := range ts.BackgroundCmds() {
		ts.Check(c.Process.Signal(sigs[args[0]]))
	}
}

// scriptExit runs a command and wants an exit code: exit CODE COMMAND...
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

// scriptRedis sends a command to the server that scripts share, and prints the
// answer. The script's keys begin with $PREFIX: redis COMMAND [ARG]...
func scriptRedis(t *testing.T, ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: redis COMMAND [ARG]...")
	}
	words := make([]any, len(args))
	for i, arg := range args {
		words[i] = arg
	}
	answer, err := redistest.Shared(t).TryDo(words...)
	ts.Check(err)
	fmt.Fprintln(ts.Stdout(), answer)
}

// scriptServer starts a Redis server for the rest of the tests, and puts its URL
// into a variable, its address into
// NAME_ADDR and its port into NAME_PORT: server NAME [--SETTING VALUE]...
func scriptServer(t *testing.T, ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: server NAME [--SETTING VALUE]...")
	}
	s := redistest.Start(t, redistest.Spec{Args: args[1:]})
	ts.Setenv(args[0], s.URL())
	ts.Setenv(args[0]+"_ADDR", s.Addr())
	_, port, _ := strings.Cut(s.Addr(), ":")
	ts.Setenv(args[0]+"_PORT", port)
}
