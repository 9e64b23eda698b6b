//go:build soak

package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// awaitRecords returns the store's records once they meet the condition, and logs how long that took.
func awaitRecords(t *testing.T, url, what string, limit time.Duration, met func([]admin.Record) bool) []admin.Record {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, nil)
	servertest.Check(t, err)
	defer c.Close(context.Background())
	for begin := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		records, err := admin.Of(c).Records(t.Context())
		if err == nil && met(records) {
			t.Logf("%s after %v", what, time.Since(begin).Round(100*time.Millisecond))
			return records
		}
		if time.Since(begin) > limit {
			t.Fatalf("it is not true after %v that %s: %+v, %v", limit, what, records, err)
		}
	}
}

func liveReplicas(records []admin.Record) int {
	if groups := timeline.Groups(records); len(groups) == 1 {
		return groups[0].Live
	}
	return -1
}

// It starts servers, so it does not run beside TestDaemonFleet.
func TestDaemonsRepairAndRemoveAJobOnEveryStore(t *testing.T) {
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			t.Parallel()
			e := newTestEnv(t)
			e.write("invoices", "#!/bin/sh\necho $HOLDFAST_TICK >>runs\n")
			script := filepath.Join(e.dir, "invoices")
			servertest.Check(t, os.Chmod(script, 0o644))
			e.write("crontab", "# holdfast: --name job\n"+soon()+"./invoices\n")
			const hook = `echo $HOLDFAST_OUTCOME: $HOLDFAST_DETAILS >>alerts`
			replicas := []*process{e.replica(url, "--on-failure", hook), e.replica(url, "--on-failure", hook)}
			testutil.Eventually(t, "the hook says that the tick is open", func() bool { return strings.Contains(e.read("alerts"), "still being tried") })
			job := awaitRecords(t, url, "the tick waits", time.Minute, func(r []admin.Record) bool {
				return liveReplicas(r) == 2 && !r[0].Waiting.Tick.IsZero()
			})[0]
			if job.State.Line != 2 || filepath.Base(job.State.File) != "crontab" || job.Replicas()[0].Version == "" {
				t.Errorf("the job has %+v and %+v", job.State, job.Replicas())
			}

			for _, r := range replicas { // They would race the operator to the repaired script.
				r.signal(syscall.SIGSTOP)
			}
			servertest.Check(t, os.Chmod(script, 0o755))
			manual := e.cron("--run", "job")
			manual.Env = append(manual.Env, "HOLDFAST_STORE="+url)
			manual.start().wantExit(0)
			manual.awaitStderr("counts for this tick")
			for _, r := range replicas {
				r.signal(syscall.SIGCONT)
			}
			time.Sleep(20 * time.Second) // Their pause between two tries is shorter.

			e.write("crontab", "# holdfast: --name other\n@yearly true\n")
			for _, r := range replicas {
				r.signal(syscall.SIGHUP)
			}
			job = awaitRecords(t, url, "the job is removed", time.Minute, func(r []admin.Record) bool { return r[0].Removed })[0]
			if stopAll(replicas...); strings.Count(e.read("runs"), "\n") != 1 || job.LastRun.Details != record.ManualText {
				t.Errorf("the runs are %q, and the last is %+v", e.read("runs"), job.LastRun)
			}
		})
	}
}

func TestDaemonsOutlastAnEmptyRestartAndAWithdrawnCrontab(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{Defaults: true})
	in := func(d time.Duration) string { return time.Now().Add(d).Format("5 4 15 * * * * ") }
	const yearly = "# holdfast: --name yearly\n0 0 1 6 * true\n"
	e.write("crontab", yearly+"# holdfast: --name before\n"+soon()+"echo before >>runs\n# holdfast: --name after\n"+in(55*time.Second)+"echo after >>runs\n")
	replicas := []*process{e.replica(s.URL()), e.replica(s.URL())}
	awaitRecords(t, s.URL(), "the first job has run", time.Minute, func(r []admin.Record) bool {
		return slices.ContainsFunc(r, func(r admin.Record) bool { return !r.LastSuccess.IsZero() })
	})
	time.Sleep(3 * time.Second) // Both replicas have seen that.
	s.Wipe()
	s.Restart()
	listed := awaitRecords(t, s.URL(), "the jobs are listed again", 2*time.Minute, func(r []admin.Record) bool { return len(r) == 3 })

	// No replica runs at the next tick, so only the restored registration can make it up.
	stopAll(replicas...)
	time.Sleep(time.Until(listed[0].Due) + 2*time.Second)
	replicas = []*process{e.replica(s.URL()), e.replica(s.URL())}
	e.awaitRuns("before\nafter\n")

	canary := newTestEnv(t)
	later := in(time.Hour) + "true\n"
	canary.write("crontab", "# holdfast: --name yearly\n"+later+"# holdfast: --name new\n"+later)
	added := canary.replica(s.URL())
	awaitRecords(t, s.URL(), "the new job is listed", time.Minute, func(r []admin.Record) bool { return len(r) == 4 })
	stopAll(added)
	awaitRecords(t, s.URL(), "the crontab is withdrawn", time.Minute, func(r []admin.Record) bool {
		return r[2].Removed && r[3].Schedule == listed[2].Schedule
	})

	for _, r := range replicas {
		killMachine(r)
	}
	awaitRecords(t, s.URL(), "the group is abandoned", record.MaxSilence+time.Second, func(r []admin.Record) bool { return timeline.Groups(r)[0].Abandoned })
	e.awaitRuns("before\nafter\n")
}
