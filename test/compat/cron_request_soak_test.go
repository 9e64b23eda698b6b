//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// v0.9.0 knows no requests for manual runs, and drops unknown fields when it rewrites a group.
func TestRequestBesideAReplicaThatKnowsNone(t *testing.T) {
	for _, kind := range sample.Pick(t.Name(), 3, withFeature(storeKinds, records)) {
		t.Run(kind.name, func(t *testing.T) {
			besideFewFleets(t)
			url := kind.url(t)
			testRequest(t, cli{v090.command(t), url}, cli{current.command(t), url})
		})
	}
}

func testRequest(t *testing.T, old, upgraded cli) {
	dir := t.TempDir()
	ticks := servertest.WriteFile(t, dir, "ticks", "")
	crontab := servertest.WriteFile(t, dir, "crontab",
		"OUT="+ticks+"\n# holdfast: --name job\n@yearly true\n# holdfast: --name tick\n* * * * * * * echo ran >>$OUT\n")
	awaitTicks := func() {
		before := strings.Count(readFile(t, ticks), "\n")
		pollCommand(t, "two more ticks have run", func() bool { return strings.Count(readFile(t, ticks), "\n") > before+1 })
	}
	start := func(c cli) *process {
		p := c.start(t, "cron --json g", crontab)
		p.event(t, "loaded")
		awaitTicks()
		return p
	}
	stop := func(p *process) {
		must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		p.wait(t, 0)
	}

	first := start(old)
	refusal := upgraded.run(t, 69, "jobs --json --run g/job").event(t, "error")
	if !strings.Contains(refusal["message"].(string), "too old") {
		t.Errorf("the error is %v", refusal)
	}
	serving := start(upgraded)
	second := start(old) // It rewrites the group.
	result := upgraded.run(t, 0, "jobs --json --run g/job").withField(t, "state")
	if result["pid"] != float64(serving.cmd.Process.Pid) {
		t.Errorf("the result is %v", result)
	}
	stop(serving)
	awaitTicks()

	console := old.serve(t, "")
	console.awaitRead(t)
	for _, list := range []string{
		readFile(t, old.run(t, 0, "ls --all").output),
		readFile(t, old.run(t, 0, "jobs").output),
		console.send(t, consoleToken, "GET /jobs", 200),
	} {
		showsRequest := strings.Contains(list, record.RequestPrefix) || strings.Contains(list, record.InboxPrefix)
		if showsRequest || !strings.Contains(list, "g/job") {
			t.Errorf("the old release lists:\n%s", list)
		}
	}
	stop(first)
	stop(second)
	for _, p := range []*process{first, second} {
		if text := readFile(t, p.output); strings.Contains(text, `"manual"`) || strings.Contains(text, `"error"`) {
			t.Errorf("the old replica logged:\n%s", text)
		}
	}
}
