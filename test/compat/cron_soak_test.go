//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/testutil/sample"
)

// TestMixedCron replaces the replicas of a release one by one, with a manual run before each step.
func TestMixedCron(t *testing.T) {
	for _, v := range releasesSince(v040) {
		for _, kind := range sample.Pick(t.Name(), 3, sampleKinds(t, v, storeKinds, records, 3)) {
			t.Run(string(v)+"/"+kind.name, func(t *testing.T) {
				url := kind.url(t)
				testRollingUpgrade(t, cli{v.command(t), url}, cli{current.command(t), url})
			})
		}
	}
}

func testRollingUpgrade(t *testing.T, old, upgraded cli) {
	const gap = 3 * time.Second
	dir := t.TempDir()
	runs, crontab, manual := filepath.Join(dir, "runs"), filepath.Join(dir, "crontab"), filepath.Join(dir, "manual")
	line := "\n*/3 * * * * * * echo $HOLDFAST_TICK >>$OUT; sleep 1\n" // Its default name is part of the format.
	must(t, os.WriteFile(crontab, []byte("CRON_TZ=UTC\nOUT="+runs+line), 0o644))
	must(t, os.WriteFile(manual, []byte("CRON_TZ=UTC\nOUT=/dev/null"+line), 0o644))
	must(t, os.WriteFile(runs, nil, 0o644))
	name := upgraded.run(t, 0, "cron --check --json g", crontab).withField(t, "name")["name"].(string)

	var replicas []*process
	start := func(c cli) {
		replicas = append(replicas, c.start(t, "cron --json g", crontab))
		replicas[len(replicas)-1].event(t, "loaded")
	}
	stop := func(p *process) {
		must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		p.wait(t, 0)
	}
	awaitTicks := func() {
		before := strings.Count(readFile(t, runs), "\n")
		pollCommand(t, "two more ticks have run", func() bool { return strings.Count(readFile(t, runs), "\n") >= before+2 })
	}
	for range 3 {
		start(old)
	}
	for i := range 3 {
		awaitTicks()
		pollCommand(t, "a manual run gets the lock", func() bool { return upgraded.start(t, "cron --run", name, "g", manual).exitCode(t) == 0 })
		stop(replicas[i])
		start(upgraded)
	}
	awaitTicks()
	reported := map[string]bool{}
	for _, p := range replicas[3:] {
		stop(p)
	}
	for _, p := range replicas {
		for _, e := range p.objects(t) {
			if e["event"] == "missed" {
				reported[e["tick"].(string)] = true
			} else if e["event"] == "exhausted" || e["event"] == "error" {
				t.Errorf("a replica has logged %v", e)
			}
		}
	}
	ticks := strings.Fields(readFile(t, runs))
	tick, err := time.Parse(time.RFC3339, ticks[0])
	must(t, err)
	for ; len(ticks) > 0; tick = tick.Add(gap) {
		if text := tick.Format(time.RFC3339); ticks[0] == text {
			ticks = ticks[1:]
		} else if !reported[text] {
			t.Fatalf("tick %s has neither a run nor a report, or the one before it has two runs:\n%s", text, readFile(t, runs))
		}
	}
	t.Logf("%d ticks were reported as missed", len(reported))
	old.run(t, 0, "jobs", name)
	old.run(t, 0, "ls --all")
}
