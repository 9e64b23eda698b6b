//go:build soak

package modules

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	holdfast = "github.com/holdfast-go/holdfast"
	checkout = "../.."
)

// A module is a user's module in a temporary directory.
type module struct {
	t   *testing.T
	dir string
}

// newModule returns a module with a program of testdata.
func newModule(t *testing.T, program string, requirements ...string) module {
	m := module{t, t.TempDir()}
	servertest.Check(t, os.CopyFS(m.dir, os.DirFS(filepath.Join("testdata", program))))
	m.run("go", "mod", "init", "example.com/service")
	for _, r := range requirements {
		m.run("go", "mod", "edit", "-require", r)
	}
	m.run("go", "mod", "tidy")
	return m
}

// run runs a command in the module, and returns all of its output.
func (m module) run(argv ...string) string {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), argv[0], argv[1:]...)
	cmd.Dir = m.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// add imports packages of Holdfast, and adds it as the install page does.
func (m module) add(packages ...string) {
	lines := []string{"package main"}
	for _, p := range packages {
		lines = append(lines, `import _ "`+holdfast+"/"+p+`"`)
	}
	servertest.WriteFile(m.t, m.dir, "locks.go", lines...)
	script, err := filepath.Abs(checkout + "/scripts/add-to-module.sh")
	servertest.Check(m.t, err)
	m.run(script)
}

func (m module) wantOutput(want string, args ...string) {
	m.t.Helper()
	if got := m.run(append([]string{"go", "run", "."}, args...)...); !strings.Contains(got, want) {
		m.t.Errorf("the program printed %q, want %q", got, want)
	}
}
