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

// Each version asks for a manual run from a replica of the other, and from replicas of both.
func TestMixedRequests(t *testing.T) {
	for _, kind := range sample.Pick(t.Name(), 3, withFeature(storeKinds, records)) {
		t.Run(kind.name, func(t *testing.T) {
			besideFewFleets(t)
			url := kind.url(t)
			testMixedRequests(t, cli{latest.command(t), url}, cli{current.command(t), url})
		})
	}
}

func testMixedRequests(t *testing.T, old, upgraded cli) {
	dir := t.TempDir()
	runs := servertest.WriteFile(t, dir, "runs", "")
	crontab := servertest.WriteFile(t, dir, "crontab", crontabLine("--name job", yearly(6), "echo ran >>"+runs))
	start := func(c cli) *process {
		p := c.start(t, "cron --json g", crontab)
		p.event(t, "loaded")
		return p
	}
	stop := func(p *process) {
		must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		p.wait(t, 0)
	}
	requests := 0
	ask := func(c cli) {
		checkFields(t, c.run(t, 0, "jobs --json --run g/job").withField(t, "id"), "state=succeeded")
		requests++
	}

	first := start(old)
	pollCommand(t, "the job is registered", func() bool { return upgraded.start(t, "jobs g/job").exitCode(t) == 0 })
	ask(upgraded)
	second := start(upgraded)
	ask(old)
	ask(upgraded)
	stop(first)
	ask(old)
	stop(second)
	if got := strings.Count(readFile(t, runs), "ran"); got != requests {
		t.Errorf("the job ran %d times for %d requests", got, requests)
	}

	web := old.serve(t, "")
	web.awaitRead(t)
	for _, list := range []string{
		readFile(t, old.run(t, 0, "ls --all").output),
		readFile(t, old.run(t, 0, "jobs").output),
		web.send(t, consoleToken, "GET /jobs", 200),
	} {
		showsRequest := strings.Contains(list, record.RequestPrefix) || strings.Contains(list, record.InboxPrefix)
		if showsRequest || !strings.Contains(list, "g/job") {
			t.Errorf("the last release lists:\n%s", list)
		}
	}
}
