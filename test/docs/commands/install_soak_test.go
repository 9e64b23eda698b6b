//go:build soak && unix

package commands

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The commands must give a new module all that the README's program imports.
func TestInstallPageAddsTheModule(t *testing.T) {
	p := openPage(t, "install.md")
	p.all = slices.DeleteFunc(p.all, func(b block) bool { return b.section != "Go" })
	checkout, err := filepath.Abs("../../..")
	servertest.Check(t, err)
	p.replace("CLONE", quote(checkout))

	// The dependencies come from the user's module cache, so the page's commands need no network.
	// Tidy adds the modules that the dependencies' own tests need.
	if out, err := exec.Command("go", "-C", checkout, "mod", "tidy", "-diff").CombinedOutput(); err != nil {
		t.Fatalf("go mod tidy: %v\n%s", err, out)
	}
	p.link("go", filepath.Join(goEnv(t, "GOROOT"), "bin", "go"))
	for _, tool := range []string{"awk", "cmp", "dirname"} {
		p.link(tool, p.lookPath(tool))
	}
	p.setenv("GOMODCACHE", goEnv(t, "GOMODCACHE"))
	p.sh("export GOPROXY=off GOSUMDB=off GOTOOLCHAIN=local && go telemetry off")

	p.file("main.go", readFile(t, "../start/main_test.go"))
	p.sh("go mod init app")
	p.run()
	p.sh("go mod tidy -diff")
	p.sh("go list -deps") // fails for a missing module or checksum
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.Command("go", "env", name).Output()
	servertest.Check(t, err)
	return strings.TrimSpace(string(out))
}
