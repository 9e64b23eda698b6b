//go:build soak && unix

package commands

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestFencingGuide(t *testing.T) {
	p := openPage(t, "guides/fencing.md")
	// TestShellJobs and TestShellReader in package fence run these against a guard in Go.
	var scripts []string
	p.instead("$HOLDFAST_TOKEN", func(text string) { scripts = append(scripts, strings.Fields(text)[0]) })
	p.run()
	if got, want := strings.Join(scripts, ", "), "curl, psql, psql"; got != want {
		t.Errorf("the page's scripts start with %s, but fence/integration/shell_test.go runs %s", got, want)
	}
}

func TestFlashSaleOfTheREADME(t *testing.T) {
	p := openPage(t, "../README.md")
	p.replace("go run ./examples/flashsale", quote(servertest.Build(t, "examples/flashsale")))
	p.varies(`no lock +\d{3,} +[1-9]\d*`)
	p.instead("go run ./cmd/holdfast", func(string) {}) // The tutorial runs the same lock.
	p.instead("make test", func(string) {})
	p.run()
}
