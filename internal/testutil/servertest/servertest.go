// Package servertest has the parts of a test server that do not depend on its
// protocol: a [Process] that dies with the test, free ports, directories,
// [Certificates], and a [Link] that injects network faults.
package servertest

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Check fails the test if err is not nil.
func Check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// Program returns the path of the first candidate that is installed, or calls
// [testutil.Missing]. If the environment variable is set, it names the program.
// Under go test -short, Program skips the test.
func Program(tb testing.TB, variable string, candidates ...string) string {
	tb.Helper()
	testutil.SkipIfShort(tb, candidates[0])
	if name := os.Getenv(variable); name != "" {
		path, err := exec.LookPath(name)
		if err != nil {
			tb.Fatalf("invalid %s: %v", variable, err)
		}
		return path
	}
	for _, name := range candidates {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	testutil.Missing(tb, candidates[0])
	return ""
}

// Name returns a random SQL identifier that starts with "t_".
func Name() string { return "t_" + strings.ToLower(rand.Text()[:12]) }

// WriteFile writes lines to a file in dir and returns its path.
func WriteFile(tb testing.TB, dir, name string, lines ...string) string {
	tb.Helper()
	path := filepath.Join(dir, name)
	Check(tb, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	return path
}
