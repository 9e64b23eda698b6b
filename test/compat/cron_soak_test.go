//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

// TestMixedCron replaces the replicas of the latest release one by one, with a manual run before each
// step, and then goes back to that release.
func TestMixedCron(t *testing.T) {
	for _, kind := range sample.Pick(t.Name(), 3, withFeature(storeKinds, records)) {
		t.Run(kind.name, func(t *testing.T) {
			besideFewFleets(t) // A stopping replica has only 2 s to put that on record.
			url := kind.url(t)
			testRollingUpgrade(t, cli{latest.command(t), url}, cli{current.command(t), url})
		})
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

	var replicas, manualRuns []*process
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
		pollCommand(t, "a manual run gets the lock", func() bool {
			p := upgraded.start(t, "cron --json --run", name, "g", manual)
			manualRuns = append(manualRuns, p)
			return p.exitCode(t) == 0
		})
		stop(replicas[i])
		start(upgraded)
		checkReplicasAgree(t, old)
		checkReplicasAgree(t, upgraded)
	}
	for i := range 3 {
		awaitTicks()
		start(old)
		stop(replicas[3+i])
	}
	awaitTicks()
	checkNoAlarm(t, upgraded.url)
	reported := map[string]bool{}
	for _, p := range replicas[6:] {
		stop(p)
	}
	for _, p := range replicas {
		for _, e := range p.objects(t) {
			if e["event"] == "missed" {
				for _, tick := range ticksOf(t, e, gap) {
					reported[tick] = true
				}
			} else if e["event"] == "exhausted" || e["event"] == "error" {
				t.Errorf("a replica has logged %v", e)
			}
		}
	}
	// A manual run counts for a tick that the replicas are still retrying, and reports the earlier ones.
	for _, p := range manualRuns {
		for _, e := range p.objects(t) {
			if e["event"] == "settled" || e["event"] == "missed" {
				for _, tick := range ticksOf(t, e, gap) {
					reported[tick] = true
				}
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
	t.Logf("%d ticks were reported as missed or settled", len(reported))
	old.run(t, 0, "jobs", name)
	old.run(t, 0, "ls --all")
}

// ticksOf returns the ticks that one event stands for.
func ticksOf(t *testing.T, e object, gap time.Duration) (ticks []string) {
	tick, err := time.Parse(time.RFC3339, e["tick"].(string))
	must(t, err)
	last := tick
	if text, ok := e["last_tick"].(string); ok {
		last, err = time.Parse(time.RFC3339, text)
		must(t, err)
	}
	for ; !tick.After(last); tick = tick.Add(gap) {
		ticks = append(ticks, tick.Format(time.RFC3339))
	}
	return ticks
}

// checkReplicasAgree checks that c lists three live replicas with the same jobs.
func checkReplicasAgree(t *testing.T, c cli) {
	var group object
	pollCommand(t, "three replicas are live", func() bool {
		group = c.run(t, 0, "jobs --json --replicas g").withField(t, "replicas")
		return group["live"] == 3.0
	})
	if group["jobs_differ"] != nil {
		t.Errorf("the replicas of one crontab differ: %v", group)
	}
}

// checkNoAlarm checks a group whose current replicas have all given way to three of the release.
func checkNoAlarm(t *testing.T, url string) {
	c, err := holdfast.Open(t.Context(), url, nil)
	must(t, err)
	defer c.Close(t.Context())
	records, err := admin.Of(c).Records(t.Context())
	must(t, err)
	groups := timeline.Groups(records)
	if len(records) != 1 || records[0].Failed || records[0].Removed || len(groups) != 1 || groups[0].Live != 3 || groups[0].Abandoned {
		t.Errorf("after the rollback, the jobs are %+v and the groups %+v", records, groups)
	}
}
