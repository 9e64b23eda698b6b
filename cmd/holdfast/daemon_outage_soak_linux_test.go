//go:build soak

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Each fault covers the time at which the job ends or its lock is renewed.
func TestDaemonKeepsADailyJobThroughAnOutage(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	for name, prepare := range map[string]func(*testing.T) (url string, fault func()){
		"failover": func(t *testing.T) (string, func()) {
			g := redistest.StartGroup(t, redistest.Spec{})
			for _, s := range g.Sentinels { // These are Sentinel's defaults.
				s.Do("SENTINEL", "SET", redistest.GroupName, "down-after-milliseconds", 30000, "failover-timeout", 180000)
			}
			return g.URL(), func() { g.Master().Kill() }
		},
		"minute": func(t *testing.T) (string, func()) {
			s := redistest.Start(t, redistest.Spec{})
			return s.URL(), func() {
				s.Freeze()
				time.Sleep(time.Minute)
				s.Thaw()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, fault := prepare(t)
			e := newTestEnv(t)
			e.write("crontab", "# holdfast: --name job\n"+soon()+"echo began >>runs; sleep 100; echo ended >>runs")
			replicas := []*process{e.replica(url), e.replica(url)}
			e.awaitFile("runs")
			time.Sleep(75 * time.Second)
			fault()
			e.awaitRuns("began\nended\n")
			stopAll(replicas...) // They wait until the outcome is on record.
			jobs := e.command("holdfast", "jobs", "--json", "--store", url, "g/job").start()
			if jobs.wantExit(0); !strings.Contains(jobs.out.String(), `"state":"succeeded"`) {
				t.Errorf("the job is %s; the logs are:\n%s%s", jobs.out, replicas[0].err, replicas[1].err)
			}
		})
	}
}

func (e *testEnv) awaitRuns(want string) {
	e.t.Helper()
	testutil.Eventually(e.t, "the job has ended", func() bool { return e.read("runs") == want })
}

// The default TTL of a daily job is longer than a store with sessions may grant.
func TestDaemonRunsEveryKindOfJobOnEveryStore(t *testing.T) {
	for _, s := range stores.Without(stores.Quorum) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			t.Parallel()
			e, times := newTestEnv(t), soon()
			e.write("crontab", "# holdfast: --name daily\n"+times+"test -e repaired\n# holdfast: --name dispatcher --overlap\n"+times+"exit 4")
			holdfast := func(args ...string) string {
				t.Helper()
				p := e.command("holdfast", args...)
				p.Env = append(p.Env, "HOLDFAST_STORE="+url)
				p.start().wantExit(0)
				return p.out.String()
			}
			const hook = `echo $HOLDFAST_JOB >>alerts`
			replicas := []*process{e.replica(url, "--on-failure", hook), e.replica(url, "--on-failure", hook)}
			testutil.Eventually(t, "both failures are reported", func() bool { return strings.Count(e.read("alerts"), "\n") >= 2 })
			if stopAll(replicas...); len(e.read("alerts")) != len("g/daily\ng/dispatcher\n") {
				t.Errorf("the alerts are %q", e.read("alerts"))
			}
			if log := replicas[0].err.String() + replicas[1].err.String(); strings.Contains(log, `"warning"`) || strings.Count(log, `"started"`) != 2 {
				t.Errorf("the logs are:\n%s", log)
			}
			e.write("repaired", "yes")
			holdfast("jobs", "--pause", "g/daily")
			holdfast("cron", "--run", "daily", "g", "crontab")
			if got := holdfast("jobs", "--json", "g/daily"); strings.Contains(got, `"failed":true`) || !strings.Contains(got, `"paused":true`) {
				t.Errorf("the repaired job is %s", got)
			}
			if got := holdfast("jobs", "--json", "g/dispatcher"); !strings.Contains(got, `"failed":true`) {
				t.Errorf("the overlapping job is %s", got)
			}
		})
	}
}
