//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// jobs starts "holdfast jobs". Without a URL, it has the directory's store.
func (e *testEnv) jobs(url string, args ...string) *process {
	p := e.command("holdfast", append([]string{"jobs"}, args...)...)
	if url != "" {
		p.Env = append(p.Env, "HOLDFAST_STORE="+url)
	}
	return p.start()
}

// awaitJob waits until the job "g/job" is on record.
func (e *testEnv) awaitJob(url string) {
	testutil.Eventually(e.t, "the job is on record", func() bool { return e.jobs(url, "g/job").awaitExit() == 0 })
}

func TestRequestedRunHasTheReplicasLineAndGivesItsCode(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "A=replica\n# holdfast: --name job --keep-output\n@yearly echo \"from the $A\"; exit 3")
	replica := e.cron().start()
	e.awaitJob("")
	r := e.command("holdfast", "jobs", "--run", "g/job")
	r.Env = append(r.Env, "A=requester")
	if r.start().wantExit(3); !strings.HasSuffix(r.out.String(), "| from the replica\n") {
		t.Errorf("the command printed %q", r.out)
	}
	replica.awaitStderr("has asked for a manual run")
}

func TestRequestedRunFailsWhileItsLockIsHeld(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --name job\n@yearly true")
	e.cron().start()
	e.holdfast("g/job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	e.awaitJob("")
	r := e.jobs("", "--run", "g/job")
	r.wantExit(75)
	r.awaitStderr("is held by pid ")
	r.awaitStderr("unless its holder renews it, it expires in ")
	e.write("stop", "now")
}

func TestSignalEndsTheWaitButNotTheRequestedRun(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", "# holdfast: --name job\n@yearly hold up stop")
	replica := e.cron().start()
	e.awaitJob("")
	r := e.jobs("", "--run", "g/job")
	e.awaitFile("up")
	r.signal(syscall.SIGINT)
	r.wantExit(130)
	r.awaitStderr("only the wait has ended")
	e.write("stop", "now")
	replica.awaitStderr("the manual run succeeded")
}

func TestRunFinishesAfterAReloadHasRemovedItsLine(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	e.write("crontab", everySecond+"hold up stop")
	replica := e.cron().start()
	e.awaitFile("up")
	e.write("crontab", "@yearly true\n")
	replica.signal(syscall.SIGHUP)
	replica.awaitStderr("has left the crontab")
	e.write("stop", "now")
	replica.awaitStderr("attempt 1 succeeded")
}

func TestCronsChildStartsNoJobAfterItsDeadline(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	if e.holdfast("--cron-start-by=1", "job", "--", "touch", "ran").start().wantExit(69); e.exists("ran") {
		t.Error("the job has run")
	}
}

func TestRequestedRunOutlivesItsDaemonWithItsOutcomeAndItsPing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		flags, outcome, ping string
		code                 int
	}{
		"success": {"", "succeeded", "URL", 0},
		"failure": {"--keep-output", "failed", "URL/3", 3},
		"overlap": {"--overlap", "succeeded", "URL", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, m := newTestEnv(t), startPingMonitor(t, nil)
			e.write("crontab", fmt.Sprintf("# holdfast: --name job --ping %s %s\n@yearly env >env; echo $PPID >watchdog; hold up stop; echo last words; exit %d", m.url, c.flags, c.code))
			replica := e.cron().start()
			e.awaitJob("")
			r := e.jobs("", "--run", "g/job")
			m.await("URL/start")
			e.awaitFile("up")
			replica.signal(syscall.SIGKILL)
			run := parent(e.awaitPID("watchdog"))
			testutil.Eventually(t, "the daemon has died", func() bool { return parent(run) != replica.Process.Pid })
			e.write("stop", "now")
			r.wantExit(c.code)
			m.await("URL/start " + c.ping)

			show := e.jobs("", "--json", "g/job")
			show.wantExit(0)
			var job lockjson.Stored
			servertest.Check(t, json.Unmarshal([]byte(show.out.String()), &job))
			if len(job.OtherRuns) != 1 || string(job.OtherRuns[0].Outcome) != c.outcome || job.Failed != (c.code != 0) {
				t.Errorf("the job is %s", show.out)
			}
			if c.code != 0 && job.LastFailure.Output != "last words" {
				t.Errorf("the failure is %+v", job.LastFailure)
			}
			if strings.Contains(e.read("env"), m.key) {
				t.Error("the job has got the URL of --ping")
			}
		})
	}
}

func TestJobThatDiesOfAForwardedSignalIsInterrupted(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--schedule", "@yearly", "g/job", "--", "sh", "-c", "echo up >up; exec sleep 600").start()
	e.awaitFile("up")
	r.signal(syscall.SIGTERM)
	r.wantExit(143)
	show := e.jobs("", "--json", "g/job")
	if show.wantExit(0); !strings.Contains(show.out.String(), `"last_run":{"outcome":"interrupted","details":"exit code 143 (SIGTERM)"`) {
		t.Errorf("the job is %s", show.out)
	}
}
