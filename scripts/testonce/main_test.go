package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

func write(t *testing.T, name, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// inModule changes to a repository whose package a imports b, and passes if page.md says so.
func inModule(t *testing.T) {
	testutil.NeedCommand(t, "git")
	t.Chdir(t.TempDir())
	write(t, "go.mod", "module m.example/m\ngo 1.26\n")
	write(t, "page.md", "pass")
	write(t, "b/b.go", "package b")
	write(t, "a/a_test.go", `package a
import ("os"; "testing"; _ "m.example/m/b")
func Test(t *testing.T) {
	if text, _ := os.ReadFile("../page.md"); string(text) == "skip" { t.Skip("missing server") } else if string(text) != "pass" { t.Fail() }
}`)
	if out, err := exec.Command("git", "init").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestInputsAreWhatTheTestsCanRead(t *testing.T) {
	inModule(t)
	inputs := func() string {
		packages, err := list(nil, []string{"./..."})
		if err != nil || len(packages) != 1 {
			t.Fatal(packages, err)
		}
		return packages[0].inputs
	}
	before := inputs()
	for file, matters := range map[string]bool{"b/b.go": true, "a/testdata/x": true, "page.md": true, "other.md": false, "b/README.md": false} {
		write(t, file, "package b // changed")
		after := inputs()
		if (after != before) != matters {
			t.Errorf("a change of %s matters: %v", file, !matters)
		}
		before = after
	}
	if t.Setenv("RAPID_SEED", "another"); inputs() == before {
		t.Error("a variable of the tests does not matter")
	}
}

func TestOnlyAWholeSuccessIsRepeated(t *testing.T) {
	dir := t.TempDir()
	inModule(t)
	for i, step := range []struct {
		page             string
		fails, unchanged bool
	}{{"fail", true, false}, {"fail", true, false}, {"skip", false, false}, {"skip", false, false}, {"pass", false, false}, {"pass", false, true}} {
		write(t, "page.md", step.page)
		var events strings.Builder
		err := run(&events, dir, []string{"-json", "-vet=off", "./..."})
		if (err != nil) != step.fails || strings.Contains(events.String(), "(unchanged)") != step.unchanged {
			t.Errorf("step %d: %v, with the events:\n%s", i, err, &events)
		}
	}
}
