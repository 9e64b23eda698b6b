//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// TestEditedLineBesideTheLatestRelease runs a replica of that release beside current ones, of which one
// has the same line and one an edited line.
func TestEditedLineBesideTheLatestRelease(t *testing.T) {
	for _, kind := range sample.Pick(t.Name(), 3, withFeature(storeKinds, records)) {
		t.Run(kind.name, func(t *testing.T) {
			besideFewFleets(t)
			url := kind.url(t)
			testEditedLine(t, cli{latest.command(t), url}, cli{current.command(t), url})
		})
	}
}

func testEditedLine(t *testing.T, old, upgraded cli) {
	const gap = 3 * time.Second
	dir := t.TempDir()
	runs := servertest.WriteFile(t, dir, "runs", "")
	write := func(name, comment, version string) string {
		line := "*/3 * * * * * * echo $HOLDFAST_TICK " + version + " >>$OUT\n"
		return servertest.WriteFile(t, dir, name, "CRON_TZ=UTC\nOUT="+runs+"\n"+comment+"\n"+line)
	}
	var replicas []*process
	start := func(c cli, crontab string) {
		p := c.start(t, "cron --json g", crontab)
		p.event(t, "loaded")
		replicas = append(replicas, p)
		before := strings.Count(readFile(t, runs), "\n")
		for more := 1; more <= 3; more++ {
			pollCommand(t, "another tick has run", func() bool { return strings.Count(readFile(t, runs), "\n") >= before+more })
		}
	}
	stop := func(p *process) {
		must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		p.wait(t, 0)
	}

	original := write("original", "", "original")
	start(old, original)
	refusal := upgraded.run(t, 64, "cron --json g", write("edited", "", "edited")).event(t, "error")
	keep := regexp.MustCompile(`# holdfast: --name [\w-]+`).FindString(refusal["message"].(string))
	start(upgraded, original)
	start(upgraded, write("edited", keep, "edited"))
	stop(replicas[0])
	stop(replicas[1])
	pollCommand(t, "the edited line has run", func() bool { return strings.HasSuffix(readFile(t, runs), "edited\n") })
	stop(replicas[2])

	var previous time.Time
	for _, line := range slices.Sorted(strings.Lines(strings.TrimLeft(readFile(t, runs), "\n"))) {
		tick, err := time.Parse(time.RFC3339, strings.Fields(line)[0])
		must(t, err)
		if !previous.IsZero() && tick.Sub(previous) != gap {
			t.Fatalf("a tick has not run exactly once:\n%s", readFile(t, runs))
		}
		previous = tick
	}
}
