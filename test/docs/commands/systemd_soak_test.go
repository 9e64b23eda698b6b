//go:build soak && linux

package commands

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestSystemdAcceptsTheUnits(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/systemd.md")
	p.tools("systemd-analyze")
	p.replace("/usr/bin/holdfast", servertest.Command(p.t)) // verify checks that it exists
	for name, text := range p.units() {
		p.file(name, p.rewrite(text))
	}
	// An unknown setting causes only a warning, so there must be no output.
	p.wantOutput("systemd-analyze verify --man=no --recursive-errors=no ./*", "")
}
