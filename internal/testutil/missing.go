package testutil

import (
	"os"
	"os/exec"
	"testing"
)

// NeedCommand calls [Missing] unless the command is on the PATH.
func NeedCommand(tb testing.TB, command string) {
	tb.Helper()
	if _, err := exec.LookPath(command); err != nil {
		Missing(tb, command)
	}
}

// Missing skips a test that needs something that is not installed. In CI, where
// every test must run, it fails the test instead.
func Missing(tb testing.TB, what string) {
	tb.Helper()
	if os.Getenv("CI") != "" {
		tb.Fatalf("missing %s", what)
	}
	tb.Skipf("missing %s", what)
}
