package servertest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Command builds the holdfast command once, and returns its path. Its directory has no other file.
var Command = Once(func(tb testing.TB) string { return Build(tb, "cmd/holdfast") })

// Build builds the program in a directory of the repository, and returns its path.
func Build(tb testing.TB, dir string) string {
	tb.Helper()
	program := filepath.Join(Dir(tb), filepath.Base(dir))
	out, err := exec.Command("go", "-C", moduleRoot(tb), "build", "-ldflags=-s -w", "-o", program, "./"+dir).CombinedOutput()
	if err != nil {
		tb.Fatalf("build %s: %v\n%s", dir, err, out)
	}
	return program
}

// SourceTree returns a directory with the source of a commit.
func SourceTree(tb testing.TB, commit string) string {
	tb.Helper()
	testutil.NeedCommand(tb, "git")
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		testutil.Missing(tb, "commit; run: git fetch origin "+commit)
	}
	tree := tb.TempDir()
	archive := filepath.Join(tree, "source.tar")
	for _, cmd := range []*exec.Cmd{
		exec.Command("git", "-C", moduleRoot(tb), "archive", "-o", archive, commit),
		exec.Command("tar", "-xf", archive, "-C", tree),
	} {
		if out, err := cmd.CombinedOutput(); err != nil {
			tb.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}
	return tree
}

// moduleRoot returns the directory of the root module. The test may belong to another.
func moduleRoot(tb testing.TB) string {
	tb.Helper()
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/holdfast-go/holdfast").Output()
	Check(tb, err)
	return strings.TrimSpace(string(root))
}
