package inspectcmd

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func runCommand(t *testing.T, in jobsCommand, args ...string) string {
	t.Helper()
	stdout, err := captureStdout(t, func() error {
		if in.replicas {
			return in.printReplicas(t.Context(), args)
		}
		return in.printJobs(t.Context(), args)
	})
	must(t, err)
	return stdout
}

// wantNames checks the first column of a table.
func wantNames(t *testing.T, table, want string) {
	t.Helper()
	var names []string
	for line := range strings.Lines(table) {
		names = append(names, strings.Fields(line)[0])
	}
	if got := strings.TrimPrefix(strings.Join(names, " "), "NAME "); got != want {
		t.Errorf("got the rows %q, want %q", got, want)
	}
}

func TestReplicasAndTheirLossAreShownBesideTheJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("report")
		second := fakereplica.New(t, in.Store.Client, "shop", "web\x1b[2J").Load("sync", "report")
		replicas := func(args ...string) string {
			return runCommand(t, jobsCommand{inspector: *in, replicas: true}, args...)
		}
		time.Sleep(10 * time.Second)
		wantLines(t, replicas("shop"), "GROUP STATE HOST PID VERSION SEEN JOBS DIGEST", "shop live web-1 7 v0.6.0 10s 1 _", `shop live "web\x1b[2J" 7 v0.6.0 10s 2 _`)
		wantText(t, stderr.String(), `the replicas of group "shop" have different jobs`)
		wantNames(t, replicas("other"), "")
		wantLines(t, runJobs(t, in, "shop/report"), "group shop", "crontab /etc/crontab, line 2")

		second.Stop()
		time.Sleep(3 * time.Minute)
		for _, args := range [][]string{nil, {"shop/report"}} {
			stderr.Reset()
			runJobs(t, in, args...)
			wantText(t, stderr.String(), `group "shop" has no live replica, and the last was seen 3m ago; start one or, if the group is retired, use holdfast jobs --forget "shop/*"`)
		}
		wantNames(t, runCommand(t, jobsCommand{inspector: *in, state: "problem"}), "shop/report shop/sync")
		in.JSON = true
		wantText(t, replicas("shop/*"), `{"name":"shop","live":0,"abandoned":true,"replicas":[{"state":"lost","host":"web-1"`, `{"state":"stopped"`)
		wantText(t, runJobs(t, in, "*/report"), `"cron":{"group":"shop","file":"/etc/crontab","line":2}`, `"abandoned":true`)

		time.Sleep(time.Hour)
		runTick(t, in, "shop/sync", holdfast.RunSucceeded, "") // as another program may
		if text := runJobs(t, in, "shop/report") + runJobs(t, in, "*/report"); strings.Contains(text, "abandoned") {
			t.Errorf("the run of another job has not counted:\n%s", text)
		}
	})
}

func TestRemovedJobRaisesNoAlarmAndWaitingOneNamesItsObstacle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		replica := fakereplica.New(t, in.Store.Client, "g", "web-1")
		replica.Schedule = hourly
		replica.Load("old", "slow", "well")
		runTick(t, in, "g/old", holdfast.RunFailed, "exit code 1")
		must(t, admin.Of(in.Store.Client).Job("g/old").Pause(t.Context()))
		replica.Load("slow", "well")
		time.Sleep(time.Hour + 10*time.Minute)
		replica.Beat()
		replica.Wait("slow", "no\x1b connection is free")
		runTick(t, in, "g/well", holdfast.RunSucceeded, "")

		wantLines(t, runJobs(t, in), `g/old removed _ - "0 * * * *" _`, `g/slow overdue,waiting - _ "0 * * * *" -`)
		const wait = "tick 2000-01-01 10:00:00 JST is still being tried; 2s ago, web-1 reported: no connection is free"
		wantText(t, strings.Join(strings.Fields(stderr.String()), " "), `job "g/slow": `+wait)
		text := runJobs(t, in, "g/old") + runJobs(t, in, "g/slow")
		wantLines(t, text, "state removed")
		wantLines(t, text, "state overdue,waiting")
		wantLines(t, text, "waiting "+wait)
		if strings.Contains(text, "missed") {
			t.Errorf("want no missed tick:\n%s", text)
		}
		for state, want := range map[string]string{"removed": "g/old", "failed,paused,new": "", "problem": "g/slow", "succeeded,waiting": "g/slow g/well"} {
			wantNames(t, runCommand(t, jobsCommand{inspector: *in, state: state}), want)
		}

		in.JSON = true
		wantText(t, runJobs(t, in), `"removed":true`, `"waiting":{"tick":"2000-01-01T01:00:00Z","since":"2000-01-01T01:10:02Z","host":"web-1","reason":"no`)
		if old := runJobs(t, in, "g/old"); strings.Count(old, "true") != 1 || strings.Contains(old, "next_ticks") {
			t.Errorf("got %s, want no flag but removed, and no next tick", old)
		}
	})
}

func TestRefusedReloadIsShownWhileItsReplicaIsLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("report")
		second := fakereplica.New(t, in.Store.Client, "shop", "web-2").Load("report")
		second.SetRefused(true)
		runJobs(t, in)
		wantText(t, stderr.String(), `the replica of group "shop" on web-2 has refused its changed crontab`)
		in.JSON = true
		wantText(t, runCommand(t, jobsCommand{inspector: *in, replicas: true}), `"live":2,"reload_refused":true`)
		second.Stop()
		wantText(t, runCommand(t, jobsCommand{inspector: *in, replicas: true}), `"live":1,"replicas"`)
	})
}

func TestOverdueJobThatNoReplicaHasSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		old := fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("report", "sync")
		runTick(t, in, "shop/report", holdfast.RunSucceeded, "")
		old.Stop()
		successor := fakereplica.New(t, in.Store.Client, "shop", "web-2").Load("sync")
		time.Sleep(2 * time.Hour)
		successor.Beat()

		const advice = `no live replica has it; restore its line or, if it is retired, use holdfast jobs --forget "shop/report"`
		oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
		runJobs(t, in)
		if got := oneLine(stderr.String()); !strings.Contains(got, advice) || strings.Contains(got, "shop/sync") {
			t.Errorf("the notes are %q", got)
		}
		wantText(t, oneLine(runJobs(t, in, "shop/report")), advice)
		in.JSON = true
		wantText(t, runJobs(t, in, "shop/report"), `"orphaned":true`)
	})
}

func TestGroupIsNotAbandonedWhileAllItsJobsArePaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		in.JSON = true
		fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("report", "sync").Stop()
		for _, step := range []struct {
			pause     string
			abandoned bool
		}{{"shop/report", true}, {"shop/sync", false}} {
			must(t, admin.Of(in.Store.Client).Job(step.pause).Pause(t.Context()))
			for _, name := range []string{"shop/report", "shop/*"} {
				if text := runJobs(t, in, name); strings.Contains(text, "abandoned") != step.abandoned {
					t.Errorf("after the pause of %s, jobs %s prints %s", step.pause, name, text)
				}
			}
		}
	})
}
