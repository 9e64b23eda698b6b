//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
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
