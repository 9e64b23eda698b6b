package servertest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Command builds the holdfast command once, and returns its path. Its directory has no other file.
var Command = Once(func(tb testing.TB) string { return Build(tb, "cmd/holdfast") })

// Build builds the program in a directory of the main module, and returns its path.
func Build(tb testing.TB, dir string) string {
	tb.Helper()
	// The test may belong to another module, which lacks the program's dependencies.
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/holdfast-go/holdfast").Output()
	Check(tb, err)
	program := filepath.Join(Dir(tb), filepath.Base(dir))
	out, err := exec.Command("go", "-C", strings.TrimSpace(string(root)), "build", "-ldflags=-s -w", "-o", program, "./"+dir).CombinedOutput()
	if err != nil {
		tb.Fatalf("build %s: %v\n%s", dir, err, out)
	}
	return program
}
