package testutil

import (
	"flag"
	"os"
	"os/exec"
	"testing"
)

// SkipIfShort leaves a test out of go test -short, which must need nothing but Go. what names
// the thing that the test needs, such as a server.
func SkipIfShort(tb testing.TB, what string) {
	tb.Helper()
	// Benchmark programs also start servers, and testing.Short would panic in them.
	if short := flag.Lookup("test.short"); short != nil && short.Value.String() == "true" {
		tb.Skipf("left out: needs %s", what)
	}
}

// NeedCommand calls [SkipIfShort], and then [Missing] unless the command is on the PATH.
func NeedCommand(tb testing.TB, command string) {
	tb.Helper()
	SkipIfShort(tb, command)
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
