//go:build soak && linux

package commands

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// TestUnitsRunUnderSystemd boots the guest of scripts/systemd-guest.sh, with the units exactly as the
// page has them.
func TestUnitsRunUnderSystemd(t *testing.T) {
	testutil.NeedCommand(t, "boot-systemd")
	p := openPage(t, "guides/systemd.md")
	for name, text := range p.units() {
		p.file("units/"+name, text)
	}
	p.file("enable", strings.ReplaceAll(p.blocks("sh")[0], "sudo ", ""))
	checks := readFile(t, "testdata/systemd-checks.sh")
	p.file("checks", checks)
	servertest.Check(t, os.CopyFS(filepath.Join(p.dir, "python"), os.DirFS("../../../clients/python/src")))

	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
	defer cancel()
	run := func(name string, args ...string) string {
		c := exec.CommandContext(ctx, name, args...)
		c.Env = append(os.Environ(), "CGO_ENABLED=0")
		output, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, output)
		}
		return string(output)
	}
	disk := filepath.Join(t.TempDir(), "disk")
	run("go", "build", "-o", p.dir, "../../../cmd/holdfast")
	run("mke2fs", "-q", "-t", "ext4", "-d", p.dir, disk, "200M")
	console := run("boot-systemd", disk)
	for _, passed := range regexp.MustCompile(`PASSED [^"]+`).FindAllString(checks, -1) {
		if !regexp.MustCompile(`(?m)^(\[[^]]*\] )?` + passed + `\r?$`).MatchString(console) {
			t.Fatalf("the guest has not printed %q:\n%s", passed, console)
		}
	}
}
