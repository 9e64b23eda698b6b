//go:build soak && unix

package commands

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// The commands must give a new module all that the README's program imports.
func TestLibraryGuide(t *testing.T) {
	p := openPage(t, "guides/library.md")
	checkout, err := filepath.Abs("../../..")
	servertest.Check(t, err)
	p.replace("/path/to/checkout", quote(checkout))

	// The dependencies come from the user's module cache, so the page's commands need no network.
	// Tidy adds the modules that the dependencies' own tests need.
	if out, err := exec.Command("go", "-C", checkout, "mod", "tidy", "-diff").CombinedOutput(); err != nil {
		t.Fatalf("go mod tidy: %v\n%s", err, out)
	}
	p.link("go", filepath.Join(goEnv(t, "GOROOT"), "bin", "go"))
	p.setenv("GOMODCACHE", goEnv(t, "GOMODCACHE"))
	p.sh("export GOPROXY=off GOSUMDB=off GOTOOLCHAIN=local && go telemetry off")

	p.file("main.go", readFile(t, "../start/main_test.go"))
	p.sh("go mod init app")
	p.run()
	p.sh("go list -deps") // fails for a missing module or checksum
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.Command("go", "env", name).Output()
	servertest.Check(t, err)
	return strings.TrimSpace(string(out))
}
